int slot(void) { return 3; }
