// expect: UNKNOWN
// run: --target arm-none-eabi --interrupt tick
// output: blocked [out-of-bounds-read] `table[position]`
unsigned position;
int table[4];
void __unknown(void);
void tick(void) { __unknown(); }
int main(void) { return position < 4 ? table[position] : 0; }
