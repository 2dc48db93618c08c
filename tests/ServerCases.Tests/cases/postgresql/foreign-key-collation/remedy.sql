ALTER TABLE posts ALTER author TYPE text COLLATE caseless;
