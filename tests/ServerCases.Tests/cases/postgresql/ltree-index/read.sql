SET enable_seqscan = off;
SELECT count(*) FROM pages WHERE path ~ (chr(220) || 'bersicht.*')::lquery;
