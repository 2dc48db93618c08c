-- Makes a rebuild's copy like the source of an upgrade. The dump has brought the newer server's label and baseline.
COMMENT ON SCHEMA vmproxy_cutover IS NULL;
UPDATE vmproxy_cutover.baseline SET blocks_ddl = false,
    oldest_transaction = (txid_snapshot_xmin(txid_current_snapshot()) % 4294967296)::text::xid;

SET synchronous_commit = off;
SELECT format('ANALYZE %s', relation) FROM vmproxy_cutover.user_relations WHERE relkind IN ('r', 'p', 'm') \gexec
