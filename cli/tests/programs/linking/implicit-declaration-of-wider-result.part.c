unsigned long size(void) { return 4; }
