UPDATE performance_schema.setup_consumers SET enabled = 'NO' WHERE name = 'thread_instrumentation';
