# SPDX-License-Identifier: Apache-2.0
# <signal.h>, <setjmp.h> and <ucontext.h>.

# Linux has 64 signals, and `sigemptyset` clears no more than their bits.
struct __sigset_t: inspects [8 bytes]
struct sigaction: inspects sa_handler, sa_mask, sa_flags

# Handlers
signal(number, handler): calls concurrently handler?(number); returns any; changes signals; glibc
sysv_signal, __sysv_signal, bsd_signal, ssignal, sigset(number, handler):
    calls concurrently handler?(number); returns any; changes signals
sigaction(number, action, old): reads *action?; writes *old?; returns -1..0; changes signals;
    calls concurrently action->sa_handler?(number, static object, any); glibc
sigvec(number, action, old): reads *action?; writes *old?; returns -1..0; changes signals;
    calls concurrently action->sv_handler?(number)
siginterrupt(number, interrupts): returns -1..0; changes signals
sigignore, sighold, sigrelse(number): returns -1..0; changes signals
# SS_DISABLE is 2.
sigaltstack(stack, old): reads *stack?; writes *old?; returns -1..0;
    when stack != 0 && (stack->ss_flags & 2) == 0 { keeps writable stack->ss_sp[stack->ss_size] };
    inspects ss_flags of stack; inspects ss_sp, ss_size of stack if (stack->ss_flags & 2) == 0;
    glibc

# Sending
raise(number): changes signals; glibc
gsignal(number): changes signals
kill, killpg(process, number): returns -1..0; changes signals
tgkill(process, thread, number): returns -1..0; changes signals
sigqueue(process, number, value): keeps value; returns -1..0; changes signals
pthread_kill(thread, number): returns 0..; changes signals
pthread_sigqueue(thread, number, value): keeps value; returns 0..; changes signals

# Sets and masks
sigemptyset, sigfillset(set): writes *set; returns -1..0; glibc
sigaddset, sigdelset(set, number): updates *set; returns -1..0; glibc
sigismember(set, number): reads *set; returns -1..1; glibc
sigisemptyset(set): reads *set; returns -1..1
sigandset, sigorset(set, left, right): writes *set; reads *left; reads *right; returns -1..0
sigprocmask(how, set, old): reads *set?; writes *old?; returns -1..0; changes signals; glibc
pthread_sigmask(how, set, old): reads *set?; writes *old?; returns 0..; changes signals
sigblock, sigsetmask(mask): changes signals
siggetmask():
sigpending(set): writes *set; returns -1..0

# Waiting
sigsuspend(mask): reads *mask; returns -1; changes signals; may block
sigpause, __xpg_sigpause(number): returns -1; changes signals; may block
sigwait(set, number): reads *set; stores 1..127 in *number if result == 0; returns 0..;
    changes signals; may block
sigwaitinfo(set, information): reads *set; writes *information?; returns -1..127; changes signals;
    may block
sigtimedwait(set, information, timeout): reads *set; writes *information?; reads *timeout?;
    returns -1..127; changes signals; when timeout == 0 { may block }

# Names. SIG2STR_MAX is defined by the implementation.
psignal(number, prefix): reads string prefix?
psiginfo(information, prefix): reads *information; reads string prefix?;
    inspects si_signo, si_code of information; may inspect all of information
sig2str(number, name): may write name[32]; returns -1..0
str2sig(name, number): reads string name; writes *number; returns -1..0
__libc_current_sigrtmin, __libc_current_sigrtmax(): returns 31..127; keeps errno

# Jumps are part of the control flow, and are translated as such where they are called by name.
setjmp, _setjmp(context): unsupported "a call of 'setjmp' through a pointer"
sigsetjmp, __sigsetjmp(context, saves_mask): unsupported "a call of 'sigsetjmp' through a pointer"
longjmp, _longjmp, siglongjmp, __longjmp_chk(context, value):
    unsupported "a call of 'longjmp' through a pointer"
getcontext, setcontext(context): unsupported "a switch of contexts"
swapcontext(old, context): unsupported "a switch of contexts"
makecontext(context, function, count, ...): unsupported "a switch of contexts"
