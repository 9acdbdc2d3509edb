// expect: ERROR
// run: --32
// output: :5:21: a static assertion that fails
struct header { char kind; long length; };
void unused(void) { _Static_assert(sizeof(struct header) == 16, "wire format"); }
int main(void) { return 0; }
