static unsigned count;
unsigned next(void) { return count++; }
