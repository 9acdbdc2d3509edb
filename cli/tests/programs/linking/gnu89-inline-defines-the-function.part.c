inline int share(int parts) { return 100 / parts; }
