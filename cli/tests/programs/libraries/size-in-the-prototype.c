// expect: FALSE
// output: out-of-bounds-write
void wipe(unsigned char key[16]);
void wipe(unsigned char *key) { for (int i = 0; i <= 16; i++) key[i] = 0; }
