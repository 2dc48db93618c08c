SELECT id, tags[1] IS NULL FROM tagged ORDER BY id;
