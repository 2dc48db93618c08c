-- Prints the statement that gives the target's sequences the values of the source's.
SELECT format('SELECT setval(r, v, c) FROM unnest(%L::regclass[], %L::bigint[], %L::boolean[]) s (r, v, c);',
    array_agg(relation), array_agg(value), array_agg(called))
FROM vmproxy_cutover.user_relations, vmproxy_cutover.sequence_state(relation) WHERE relkind = 'S';
