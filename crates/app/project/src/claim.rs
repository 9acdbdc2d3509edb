// SPDX-License-Identifier: Apache-2.0
//! What a change means for one program. The verifier tells that after reading the program. For an edit without
//! directives it is estimated from the last run, so a program that others spare is not even read.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use baseline::{Baseline, ChangedFile, Correspondence, Line, Revision, Role, Status, is_auxiliary};
use itertools::Itertools;
use plain_text::from_os;
use report::Listing;
use report::change::Place;
use serde::{Deserialize, Serialize};

use crate::FILE_NAME;
use crate::cache::Cache;
use crate::file::Proof;

/// The customary name of a compilation database, which may lie among the data of tests.
const DATABASE: &str = "compile_commands.json";

/// The verifier prints its claim with `--in-project`, and waits for a [`Share`](crate::Share).
#[derive(Serialize, Deserialize, Default, Debug)]
pub struct Claim {
    /// The changed lines of its files.
    pub changed: BTreeSet<Place>,
    /// The lines that may behave differently in the functions that it calls, or the changed declarations that they use.
    pub in_use: BTreeSet<Place>,
    /// The changed lines of the functions that none of its code names.
    pub unused: BTreeSet<Place>,
    /// How many of the lines in use lie in functions that its test cases reach.
    pub reached: usize,
    /// Whether a guessed driver calls it.
    pub has_driver: bool,
    /// The number of its files.
    pub size: usize,
    /// Whether it [takes input](Profile::takes_input).
    pub takes_input: bool,
    /// Whether it is a unit test that reaches all lines in use.
    pub is_reaching_test: bool,
    /// Whether its code is that of the revision, so that it needs no time.
    pub is_unchanged: bool,
    /// Whether each new open check fails the comparison.
    pub is_strict: bool,
    /// Whether its old version is in doubt, which the user has to be told.
    pub has_doubt: bool,
    /// Whether it is likely to have no part in the change, and runs only if the others miss one of these lines.
    pub stands_by: bool,
    /// The CPU time in which both versions have been read.
    pub used: Duration,
    /// The key under which the cache has its latest [`Profile`].
    pub profile: String,
}

/// What a run has shown of a program. It mostly holds for later versions too.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Profile {
    /// Its files, relative to the working directory.
    pub files: BTreeSet<String>,
    /// The functions that it never calls.
    pub uncalled: BTreeSet<String>,
    /// Those that a test case has entered.
    pub reached: BTreeSet<String>,
    /// Whether all checks are proved or reviewed.
    pub is_clean: bool,
    /// False for a test or an example in which no other input has reached other code, so that its values seem fixed.
    pub takes_input: bool,
    /// Whether it is a unit test, whose calls of its library are varied.
    pub is_unit_test: bool,
    /// Whether it is a library with a guessed driver.
    pub has_driver: bool,
    /// Whether no version has been verified, so that only the files are known.
    pub is_only_read: bool,
    /// Whether it is a unit test that has been run, but not verified.
    pub is_only_run: bool,
}

impl Profile {
    /// The claim for the `changed` lines, given the `affected` lines of bodies with the names of their functions.
    pub fn claim<'a>(
        &self,
        changed: BTreeSet<Place>,
        affected: impl Iterator<Item = (Place, &'a str)>,
    ) -> Claim {
        let in_use = Vec::from_iter(affected.filter(|(_, name)| !self.uncalled.contains(*name)));
        let reached = in_use.iter().filter(|(_, name)| self.reached.contains(*name)).count();
        let is_reaching_test = self.is_unit_test && reached > 0 && reached == in_use.len();
        Claim {
            changed,
            reached,
            in_use: in_use.into_iter().map(|(place, _)| place).collect(),
            has_driver: self.has_driver,
            size: self.files.len(),
            is_strict: self.is_clean,
            takes_input: self.takes_input,
            is_reaching_test,
            ..Claim::default()
        }
    }
}

/// The numbers of the changed lines of a file. Those in a function have its name, and those of other
/// declarations the empty name, since any function may use them.
type Edits = Vec<(u32, Option<String>)>;

/// Estimates the claims for one change.
pub(crate) struct Estimates {
    cache: Cache,
    /// The changed files that a build may read, with whether each is a test or an example, and its edits if they are plain.
    files: Vec<(PathBuf, bool, Option<Edits>)>,
    /// All changed files, if they are only edited C files and files that no build reads.
    confined: Option<Vec<PathBuf>>,
}

impl Estimates {
    /// For the change since a `revision`, with the profiles in the `cache`.
    pub(crate) fn new(revision: &Revision, cache: Cache) -> Self {
        let is_built = |file: &&ChangedFile| {
            Role::of(&file.name) != Role::Unbuilt
                || [FILE_NAME, DATABASE].iter().any(|it| file.name.ends_with(it))
        };
        let is_edit = |file: &ChangedFile| {
            Role::of(&file.name) == Role::Code && file.status == Status::Modified && !file.is_link()
        };
        let describe = |file: &ChangedFile| {
            let edits = || {
                plain_edits(&revision.old_text(&file.path)?, &file_io::read_text(&file.path).ok()?)
            };
            let is_edit = is_edit(file);
            (file.path.clone(), is_edit && is_auxiliary(&file.name), is_edit.then(edits).flatten())
        };
        let built = || revision.changes().iter().filter(is_built);
        let all = || revision.changes().iter().map(|it| it.path.clone()).collect();
        Self {
            cache,
            files: built().map(describe).collect(),
            confined: built().all(is_edit).then(all),
        }
    }

    fn key(&self, proof: &Proof) -> String {
        self.cache.key([
            "proof",
            &proof.name,
            &format!("{:?}", proof.limits_and_other_arguments().1),
        ])
    }

    /// Notes where the profile of a `proof` is, which has made a `claim`.
    pub(crate) fn note(&self, proof: &Proof, claim: &Claim) {
        // Without the entry, the program is read.
        _ = self.cache.put(&self.key(proof), &claim.profile);
    }

    /// The latest profile of a `proof`.
    pub(crate) fn profile(&self, proof: &Proof) -> Option<Profile> {
        self.cache.get(&self.cache.get::<String>(&self.key(proof))?)
    }

    /// Whether the change leaves the build alone, and has no file that a `proof` names or has in its `profile`, except
    /// for comments.
    pub(crate) fn is_apart(&self, proof: &Proof, profile: &Profile) -> bool {
        let is_apart = |path: &PathBuf| {
            let file = from_os(pathdiff::diff_paths(path, proof.directory.canonicalize().ok()?)?);
            let is_read = profile.files.contains(&file)
                || proof.arguments.iter().any(|it| it.ends_with(&file));
            let has_same_code = |(it, _, edits): &(PathBuf, bool, Option<Edits>)| {
                it == path && *edits == Some(Vec::new())
            };
            Some(!is_read || self.files.iter().any(has_same_code))
        };
        self.confined.as_ref().is_some_and(|all| all.iter().all(|it| is_apart(it) == Some(true)))
    }

    /// The claim of a `proof` with this `profile`. If that has no edited function, it stands by for all of the change.
    pub(crate) fn of(&self, proof: &Proof, profile: &Profile) -> Option<Claim> {
        let (directory, mut lines) = (proof.directory.canonicalize().ok()?, Vec::new());
        for (path, is_auxiliary, edits) in &self.files {
            let file = from_os(pathdiff::diff_paths(path, &directory)?);
            if profile.files.contains(&file) || !is_auxiliary {
                let place = |line| Place { file: file.clone(), line };
                lines.extend(
                    edits.as_ref()?.iter().map(|(line, name)| (place(*line), name.as_deref())),
                );
            }
        }
        let claim = |profile: &Profile, is_taken: &dyn Fn(&Place) -> bool| {
            let lines = lines.iter().filter(|(place, _)| is_taken(place));
            let changed = lines.clone().map(|(place, _)| place.clone()).collect();
            let claim = profile
                .claim(changed, lines.filter_map(|(place, name)| Some((place.clone(), (*name)?))));
            Some(claim).filter(|it| !it.in_use.is_empty())
        };
        // It may be proved, and then no other program can stand for it.
        if profile.is_only_read
            && lines.iter().any(|(place, _)| profile.files.contains(&place.file))
        {
            return None;
        }
        let own = claim(profile, &|place| profile.files.contains(&place.file));
        // Its files may have changed since that run.
        let whole =
            claim(&Profile { takes_input: profile.takes_input, ..Profile::default() }, &|_| true)?;
        Some(match own {
            Some(own) if own.changed == whole.changed => own,
            Some(own) => Claim {
                changed: whole.changed,
                in_use: whole.in_use,
                is_strict: false,
                is_reaching_test: false,
                ..own
            },
            None => Claim { stands_by: true, ..whole },
        })
    }
}

/// The edits from the `old` to the `new` text of a file, if they concern no directive.
fn plain_edits(old: &str, new: &str) -> Option<Edits> {
    let [old_lines, lines] = [old, new].map(|text| {
        let mut listing = Listing::default();
        listing.add_file("", "", text);
        listing.lines
    });
    if !directives(&old_lines).eq(directives(&lines)) {
        return None;
    }
    let starts = Vec::from_iter(new.match_indices('\n').map(|(offset, _)| offset));
    let number = |offset| starts.partition_point(|&end| end < offset) as u32 + 1;
    let bodies = BTreeMap::from_iter(
        c_build::tokens_of_functions(new).into_iter().map(|(offset, name)| (number(offset), name)),
    );
    let edit = |row: usize| {
        let name = bodies.get(&lines[row].number);
        let is_prototype = lines[row].text.ends_with(") ;") && !lines[row].text.contains('=');
        let other = || (!is_prototype).then(String::new);
        (lines[row].number, name.map(|it| it.to_string()).or_else(other))
    };
    let old = Baseline { lines: old_lines, ..Baseline::default() };
    Some(Correspondence::between(&old, &lines).changed_rows().map(edit).collect())
}

fn directives(lines: &[Line]) -> impl Iterator<Item = &str> {
    let continued = lines.iter().tuple_windows().filter(|(before, _)| before.text.ends_with('\\'));
    lines
        .iter()
        .filter(|it| it.text.starts_with('#'))
        .chain(continued.map(|(_, line)| line))
        .map(|it| &*it.text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_edits_of_directives_are_not_plain() {
        let old = "#define N 1\nint table[] = {\n  2,\n};\nint\nf(int a)\n{\n  return 3;\n}\n";
        let edits = |from, to| plain_edits(old, &old.replace(from, to));
        assert_eq!(edits("3", "4"), Some(vec![(8, Some("f".into()))]));
        assert_eq!(edits("int a", "long a"), Some(vec![(6, Some("f".into()))]));
        assert_eq!(edits("2", "4"), Some(vec![(3, Some(String::new()))]));
        assert_eq!(edits("table", "list"), Some(vec![(2, Some(String::new()))]));
        assert_eq!(edits("1", "4"), None);
    }
}
