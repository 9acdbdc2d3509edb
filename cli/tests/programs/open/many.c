// expect: TRUE
// output: 'h' and 2 more have no body
void a(), b(), c(), d(), e(), f(), g(), h(), i(), j();
int main(void) {
  a(), b(), c(), d(), e(), f(), g(), h(), i(), j();
}
