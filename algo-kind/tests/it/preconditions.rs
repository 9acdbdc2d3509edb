// SPDX-License-Identifier: Apache-2.0
//! Weakest preconditions, for loops with a nondeterministic exit.

use crate::proves;

/// Generates a C program that updates the head `h`, tail `t` and count `c` of a ring buffer of `n`
/// slots in a loop. The statement `claim` follows the loop.
fn ring(claim: &str) -> String {
    format!(
        "int main(void) {{ int n = __VERIFIER_nondet_int(), h = 0, t = 0, c = 0; assume(n >= 1 && n <= 1000000);
        for (;;) {{
          if (__VERIFIER_nondet_int()) {{ if (c == n) continue; t++; if (t == n) t = 0; c++; }}
          else if (__VERIFIER_nondet_int()) {{ if (c == 0) continue; h++; if (h == n) h = 0; c--; }}
          else break;
        }}
        {claim} return 0; }}"
    )
}

#[test]
fn ring_buffer_occupancy() {
    let empty = "if (t >= h) check(c == t - h || (c == n && t == h));";
    assert!(proves(&ring(&format!("{empty} else check(c == t + n - h);"))));
    // One disjunct alone is not invariant.
    assert!(!proves(&ring("check(t < h || c == t - h);")));
}

/// Proves a disjunction about two variables that a loop swaps or keeps depending on an input, and
/// does not prove that they keep their initial values.
#[test]
fn inputs_choose_between_steps() {
    let text = |claim: &str| {
        format!(
            "int main(void) {{ unsigned a = 7, b = 12, s; int in;
            while ((in = __VERIFIER_nondet_int()) != 0) {{ if (in > 5) {{ s = a; a = b; b = s; }} }}
            check({claim}); return 0; }}"
        )
    };
    assert!(proves(&text("(a == 7 && b == 12) || (a == 12 && b == 7)")));
    assert!(!proves(&text("a == 7 && b == 12")));
}

/// Proves that a clock's days, hours, minutes and seconds add up to `n` ticks, but not for a day of
/// 25 hours. Sampled runs miss the invariant; relaxing the postcondition finds it.
#[test]
fn constant_relaxation() {
    let text = |end: u32| {
        format!(
            "int main(void) {{ int n = __VERIFIER_nondet_int(); assume(n >= 0 && n <= 1000000);
            int days = 0, hours = 0, minutes = 0, seconds = 0, ticks = 0;
            while (ticks < n) {{ ticks++; seconds++;
            if (seconds == 60) {{ seconds = 0; minutes++; if (minutes == 60) {{ minutes = 0; hours++;
            if (hours == {end}) {{ hours = 0; days++; }} }} }} }}
            check(86400 * days + 3600 * hours + 60 * minutes + seconds == n); return 0; }}"
        )
    };
    assert!(proves(&text(24)));
    assert!(!proves(&text(25)));
}
