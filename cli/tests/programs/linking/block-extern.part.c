int own = 2, shared = 3;
