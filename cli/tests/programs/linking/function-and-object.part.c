void x(void) {}
