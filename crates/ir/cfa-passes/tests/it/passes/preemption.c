// The handler may run after the write to `shared`, but commutes with the write to `own`.
// options: interrupt
int shared, own;
void handler(void) { shared++; }
int main(void) { shared = 1; own = 2; return own; }
