// expect: FALSE
// run: --target arm-none-eabi --interrupt tick
// output: out-of-bounds read
static unsigned index;
int table[4];
void tick(void) { index = 4; }
int main(void) { return index < 4 ? table[index] : 0; }
