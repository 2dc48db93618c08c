UPDATE deferred SET id = 3 - id, name = name || id;
