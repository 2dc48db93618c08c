CREATE SCHEMA vmproxy_cutover;
