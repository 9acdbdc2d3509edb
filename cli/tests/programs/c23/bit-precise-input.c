// expect: TRUE
// run: --64
extern unsigned _BitInt(3) outside, input(void);
int table[8];
int main(void) { return table[outside] + table[input()]; }
