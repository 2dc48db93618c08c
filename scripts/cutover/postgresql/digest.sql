SELECT count(*), sum(('x' || left(md5(id || body), 15))::bit(60)::bigint) FROM samples;
