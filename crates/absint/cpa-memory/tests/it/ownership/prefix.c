int main(void) {
  int values[500], count = 0, all = 0;
  while (count < 499 && nondet_int()) values[count++] = nondet_int();
  for (int i = 0; i < count; i++) // MUTANT: < => <=
    all |= values[i];
  return all;
}
