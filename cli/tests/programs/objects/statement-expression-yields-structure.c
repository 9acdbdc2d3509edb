// expect: TRUE
struct small { char part[3]; };
struct large { char part[300]; };
int main(void) {
  struct small a = ({ struct small inner = { { 1, 2, 3 } }; inner; });
  struct large b = ({ struct large inner = { { 4 } }; inner; });
  return 1 / (a.part[2] == 3 && b.part[0] == 4);
}
