UPDATE visits SET hits = hits + 1;
