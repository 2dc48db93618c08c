SELECT old_id FROM text WHERE textvector @@ to_tsquery('english', 'run') ORDER BY 1;
