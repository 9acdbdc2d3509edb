// SPDX-License-Identifier: Apache-2.0
//! Campaigns that start from a sample: systematic changes, aimed mutation and trimming.

use algo_fuzz::{Campaign, Plan};
use concrete_libc::{Entry, Options};
use cpa_core::Cx;
use steps::Steps;
use test_case::TestCase;

const DECLARATIONS: &str =
    "long read(int, void *, unsigned long); int strcmp(const char *, const char *);
    void *memcpy(void *, const void *, unsigned long); unsigned long strlen(const char *);";

/// A campaign after its first finding, or after so many `steps`.
fn fuzz(text: &str, sample: &[u8], steps: Steps) -> Campaign {
    let executable =
        cfa_c::load_executable(&format!("{DECLARATIONS} {text}"), concrete_libc::provides);
    let mut plan = Plan::new(executable.unwrap().into(), Default::default());
    plan.samples = vec![TestCase { input: sample.into(), ..TestCase::default() }];
    let cx = Cx::unlimited();
    let mut campaign = Campaign::new(&cx, &plan).unwrap();
    assert!(campaign.take_findings().is_empty(), "the sample is benign");
    campaign.fuzz(&cx.share(steps));
    campaign
}

#[test]
fn a_name_takes_the_place_of_another_with_its_length() {
    let text = "unsigned hash(const char *text) { return *text ? hash(text + 1) * 31 + *text : 7; }
        int main(void) {
            unsigned char data[64], *at = data;
            char names[2][32] = {0};
            long size = read(0, data, 32);
            for (int i = 0; i < 2; i++, at += 1 + *at) {
                if (at >= data + size || *at < 8 || *at > 20 || at + 1 + *at > data + size) return 1;
                memcpy(names[i], at + 1, *at);
            }
            return at == data + size && 10 / (hash(names[0]) != hash(names[1]));
        }";
    let mut campaign = fuzz(text, b"\x08kitchens\x0bliving.room", Steps::mega(5));
    assert_eq!(campaign.take_findings().len(), 1);
    assert!(campaign.report().runs < 60, "{}", campaign.report().runs);
}

#[test]
fn the_operand_of_a_check_is_found_deep_in_a_large_input() {
    let text = "unsigned char image[200000];
        int main(void) { return read(0, image, sizeof image) == sizeof image && 1 << image[150000]; }";
    let mut campaign = fuzz(text, &vec![1; 200_000], Steps::mega(100));
    assert_eq!(campaign.take_findings().len(), 1);
}

#[test]
fn only_the_bytes_of_an_inner_function_are_changed_after_a_long_start() {
    // The tables hide from all but random changes which values fail.
    let text = "unsigned char image[100000], scrambled[256];
        int inner(const unsigned char *entry) { return scrambled[entry[0]] > 230 && scrambled[entry[1]] > 200; }
        int main(void) {
            unsigned sum = 0;
            if (read(0, image, sizeof image) != sizeof image) return 1;
            for (int i = 0; i < 256; i++) scrambled[i] = (i * i * 77 + i * 31) % 239;
            for (int i = 0; i < 90000; i++) sum += image[i];
            return sum / !inner(image + 95000);
        }";
    let mut campaign = fuzz(text, &vec![1; 100_000], Steps::giga(1));
    assert_eq!(campaign.take_findings().len(), 1);
}

#[test]
fn a_kept_mutant_loses_the_bytes_that_it_does_not_need() {
    let text = "int main(void) {
            char text[4000];
            if (read(0, text, sizeof text) < 2) return 1;
            if (text[0] == 'k' && text[1] == 'q') return 2;
            return 0;
        }";
    let corpus = fuzz(text, &[b'.'; 40], Steps::mega(60)).report().corpus;
    let found = corpus.iter().find(|case| case.input.starts_with(b"kq")).unwrap();
    assert_eq!(*found.input, *b"kq");
}

#[test]
fn a_late_snapshot_may_precede_the_first_read_of_its_part() {
    let text = "int getchar(void); unsigned table[256];
        int inner(void) { return table[getchar() & 255] == 1; }
        int main(void) { for (int i = 0; i < 90000; i++) table[i % 256] += 2; return inner(); }";
    let mut campaign = fuzz(text, &[1; 2000], Steps::mega(300));
    assert!(campaign.take_findings().is_empty() && campaign.report().runs > 1000);
}

#[test]
fn mutants_of_a_rejected_size_seldom_cost_the_context_of_a_fuzz_target() {
    let text = "unsigned table[64];
        int LLVMFuzzerTestOneInput(const unsigned char *data, unsigned long size) {
            if (size < 8 || size > 12) return 0;
            for (unsigned i = 0; i < 100000; i++) table[i % 64] += i;
            return table[data[7] % 64] == 1;
        }
        int main(void) { return LLVMFuzzerTestOneInput(0, 0); }";
    let executable = cfa_c::load_executable(text, concrete_libc::provides).unwrap();
    let options = Options { entry: Entry::FuzzTarget, ..Options::default() };
    let cx = Cx::unlimited();
    let mut campaign = Campaign::new(&cx, &Plan::new(executable.into(), options)).unwrap();
    campaign.fuzz(&cx.share(Steps::mega(200)));
    // Fewer than 200 contexts fit into these steps.
    assert!(campaign.report().runs > 5000, "{}", campaign.report().runs);
}
