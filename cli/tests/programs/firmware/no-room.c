// expect: UNKNOWN
// run: --target arm-none-eabi --device-memory 0x1000-0xffffffff
// output: no room for the objects
int table[2], i;
int main(void) { return table[i]; }
