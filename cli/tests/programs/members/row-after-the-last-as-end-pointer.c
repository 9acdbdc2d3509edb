// expect: UNKNOWN
// run: --64 --steplimit 1G
// output: a member of the element after the last one
// C does not define these addresses, but nothing is read through them.
struct user { char name[6]; int id; };
struct { struct user users[3]; int count; } table;
char rows[4][8];
int main(void) {
  for (char (*row)[8] = rows; (char *)row != rows[4]; row++) (*row)[0] = 1;
  for (struct user *user = table.users; (char *)user != table.users[3].name; user++) user->id = 1;
  return 0;
}
