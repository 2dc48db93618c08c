UPDATE kinds SET hidden = hidden + 1;
