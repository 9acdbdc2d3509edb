// The way out by `longjmp` adds neither its result nor its effects to the ordinary return.
typedef long jmp_buf[25];
int _setjmp(jmp_buf);
void longjmp(jmp_buf, int);
jmp_buf recovery;
int position, table[4];
static int *find(void) {
  // It is not known whether the jump finds its target.
  if (nondet_int()) { position = 7; longjmp(recovery, 1); } // ALARM
  return table;
}
int main(void) {
  position = 1;
  if (_setjmp(recovery))
    return table[position]; // ALARM
  position = 2;
  int *found = find();
  *found = 0;
  return table[position];
}
