// expect: UNKNOWN
// run: --target arm-none-eabi --interrupt tick
// output: unknown [out-of-bounds-read] `table[index]`
static unsigned index;
int table[4];
void __unknown(void);
void tick(void) { __unknown(); }
int main(void) { return index < 4 ? table[index] : 0; }
