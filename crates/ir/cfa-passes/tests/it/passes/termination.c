// The loop gets a check that its state does not repeat, and a probe for `left`.
// options: non-termination
unsigned left, step;
int main(void) { while (left) left -= step; }
