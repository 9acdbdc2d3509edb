// expect: UNKNOWN
// run: --32 --preset bmc
// run: --32 --steplimit 300M
// output: which member array a stored pointer is derived from
// Only a concrete run knows the member of a stored pointer. No proof may take the pointer for an unbounded one, although
// its array was not the last to be selected.
struct user { int id; char name[8]; int age; } first, others[2];
char *names[2];
int main(void) {
  names[0] = others[1].name;
  names[1] = first.name;
  names[0][8] = 0;
}
