-- Makes a database of the target ready to be followed after the cutover :cutover. Repeating it only restarts the baseline.
BEGIN;
SELECT to_regclass('vmproxy_cutover.migrations') IS NULL AS is_first \gset
\if :is_first
    \ir table-parts.sql
    \ir migrations.sql
    \ir hide.sql
\endif
CALL vmproxy_cutover.restart_baseline(:'cutover');
COMMIT;
