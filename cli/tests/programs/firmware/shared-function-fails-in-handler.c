// expect: FALSE
// run: --target arm-none-eabi --interrupt tick
// output: out-of-bounds write
// output: tick() interrupts at the start
static int table[2];
static void set(int index) { table[index] = 1; }
void tick(void) { set(2); }
int main(void) { set(1); }
