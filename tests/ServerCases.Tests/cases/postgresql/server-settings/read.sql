RESET search_path;
SHOW search_path;
SHOW work_mem;
SHOW lock_timeout;
-- The batch sets this one, which needs a restart.
SHOW max_connections;
