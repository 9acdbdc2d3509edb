// expect: UNKNOWN
// output: not supported
void reach_error(void);
typedef int quad __attribute__((ext_vector_type(4)));
int main(void) {
  if (sizeof(quad) != sizeof(int)) reach_error();
}
