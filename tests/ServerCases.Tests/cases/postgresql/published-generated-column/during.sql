UPDATE published SET n = n + 1;
