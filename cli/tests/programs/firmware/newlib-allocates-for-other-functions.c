// expect: UNKNOWN
// run: --target arm-none-eabi --steplimit 400M -DHOOK=_sbrk -DCALL=strtod("1",0)
// run: --target arm-none-eabi --steplimit 400M -DHOOK=__malloc_lock -DCALL=malloc(1)
// run: --target arm-none-eabi --steplimit 400M -DHOOK=_malloc_r -DCALL=malloc(1)
// output: the program's
void reach_error(void);
double strtod(const char *, char **);
void *malloc(unsigned);
void HOOK(void) { reach_error(); }
int main(void) { CALL; }
