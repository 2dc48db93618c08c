SELECT script(), obj_description(adrelid, 'pg_class'), shobj_description('commented'::regrole, 'pg_authid'),
    pg_get_expr(adbin, adrelid)
FROM pg_attrdef WHERE adrelid = '"a,MAINTAIN"'::regclass;
SET search_path = "Odd schema";
\ir ../rows.sql
