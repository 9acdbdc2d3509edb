// expect: FALSE
// output: out-of-bounds write
void*malloc(unsigned long),*calloc(unsigned long,unsigned long),*realloc(void*,unsigned long),free(void*),*memcpy(void*,const void*,unsigned long),*memset(void*,int,unsigned long),reach_error(void);int __VERIFIER_nondet_int(void);long s;
struct S{long a;char b;};int main(){struct S*p=malloc(9),v={0};if(p)*p=v;}
