INSERT places (p, at) VALUES (POINT(1, 1), NULL);
INSERT counted () VALUES ();
