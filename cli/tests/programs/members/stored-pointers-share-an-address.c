// expect: UNKNOWN
// run: --64 --steplimit 300M
// output: which member array a stored pointer is derived from
// The end of one member is the start of the next, and the first member starts where its structure does. These
// accesses are valid, so none is a violation.
struct record { char name[8], city[16]; int age; } record;
struct cursor { char *at; };
int main(void) {
  struct cursor city = {record.city}, name = {record.name}, all = {(char *)&record};
  name.at += 8;
  city.at[15] = name.at[-1];
  all.at[sizeof record - 1] = 0;
}
