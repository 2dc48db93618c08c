SELECT extowner::regrole, proowner::regrole FROM pg_extension, pg_proc WHERE (extname, proname) = ('tablefunc', 'normal_rand');
