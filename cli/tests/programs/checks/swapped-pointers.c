// expect: FALSE
// output: division by zero
void*malloc(unsigned long),*calloc(unsigned long,unsigned long),*realloc(void*,unsigned long),free(void*),*memcpy(void*,const void*,unsigned long),*memset(void*,int,unsigned long),reach_error(void);int __VERIFIER_nondet_int(void);long s;
int g=1;int main(){int*a=malloc(4),*p=a,*q=&g;if(!a)return 0;while(__VERIFIER_nondet_int()){int*t=p;p=q;q=t;}*p=2;g=1;*q=0;return 1/g;}
