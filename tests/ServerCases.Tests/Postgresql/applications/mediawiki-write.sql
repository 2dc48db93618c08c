INSERT INTO page (page_namespace, page_title, page_random, page_touched, page_latest, page_len)
SELECT 0, 'Page_' || md5(random()::text), random(), now(), 0, 0 FROM generate_series(1, 50);
INSERT INTO text (old_text, old_flags) SELECT repeat('Running words ', n * 100), 'utf-8' FROM generate_series(1, 50) n;
INSERT INTO querycache SELECT 'Longpages', page_id, 0, page_title FROM page;
DELETE FROM querycache WHERE qc_value % 3 = 0;
