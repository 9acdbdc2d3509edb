// expect: FALSE
// output: out-of-bounds
void*malloc(unsigned long),*calloc(unsigned long,unsigned long),*realloc(void*,unsigned long),free(void*),*memcpy(void*,const void*,unsigned long),*memset(void*,int,unsigned long),reach_error(void);int __VERIFIER_nondet_int(void);long s;
struct S{int a[1];int b;}v;int main(){int i=__VERIFIER_nondet_int()&1;v.a[i]=1;}
