UPDATE search SET words = CONCAT(words, ' again') WHERE page % 10 = 0;
INSERT notes (n) VALUES (0);
