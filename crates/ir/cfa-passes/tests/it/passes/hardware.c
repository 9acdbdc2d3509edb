// The handler gets a dispatcher, and its own copy of `count`.
// options: interrupt
int ticks;
void count(void) { ticks = 1; }
void handler(void) { count(); }
int main(void) { count(); }
