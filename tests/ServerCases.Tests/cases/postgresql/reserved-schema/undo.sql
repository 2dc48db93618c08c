DROP SCHEMA vmproxy_cutover;
