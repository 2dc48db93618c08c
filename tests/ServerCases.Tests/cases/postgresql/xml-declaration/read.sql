SELECT id, xpath('name(/*)', body) FROM documents ORDER BY id;
