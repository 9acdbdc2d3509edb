// SPDX-License-Identifier: Apache-2.0
//! What the build script records of the checkout, for the workflow of `--init`.

#[path = "../../build/origin.rs"]
mod script;

use self::script::{of, public};
use crate::folder::Folder;

const URL: &str = "https://example.org/cpa.git";

#[test]
fn a_url_has_no_credentials_and_is_no_path() {
    for (address, url) in [
        ("https://user:secret@example.org/cpa.git", Some(URL)),
        ("https://secret@example.org/cpa.git?token=secret#secret", Some(URL)),
        ("git@github.com:o/cpa.git", Some("https://github.com/o/cpa.git")),
        ("ssh://git@gitlab.com/o/cpa", Some("https://gitlab.com/o/cpa")),
        ("https://user:sec/ret@example.org/cpa.git", None),
        ("https://example.org/\"${{ x }}", None),
        ("git@alias:cpa.git", None),
        ("file:///home/cpa", None),
        ("/home/a:b/cpa", None),
        ("../cpa", None),
    ] {
        assert_eq!(public(address).as_deref(), url, "{address}");
    }
}

#[test]
fn a_clone_knows_its_url_and_whether_its_commit_is_pushed() {
    let folder = Folder::new();
    let script = "mkdir -p first/archive; cd first; touch a; commit; git clone -q . ../clone; git rev-parse HEAD";
    let commit = folder.sh(script).text;
    assert!(of(&folder.join("first/archive")).is_none());
    let local = of(&folder.join("clone")).unwrap();
    assert_eq!((local.url, &*local.commit), (None, commit.trim()));

    folder
        .sh("git -C clone remote set-url origin https://a:secret@example.org/cpa.git")
        .expect(0, "");
    let pushed = of(&folder.join("clone")).unwrap();
    assert_eq!((pushed.url.as_deref(), pushed.is_unpushed), (Some(URL), false));

    let contents = || Vec::from_iter(pushed.files.iter().map(|it| std::fs::read(it).unwrap()));
    let before = contents();
    folder.sh("cd clone; touch b; git add b").expect(0, "");
    assert_eq!(contents(), before, "an edit needs no new build");
    folder.sh("cd clone; commit").expect(0, "");
    assert_ne!(contents(), before);
    assert!(of(&folder.join("clone")).unwrap().is_unpushed);
}

#[test]
fn a_checkout_of_cargo_has_the_url_of_its_database() {
    let folder = Folder::new();
    let script = format!(
        "mkdir first; cd first; touch a; commit; cd ..; git init -q --bare 'd b'
        git -C 'd b' fetch -q ../first main:main; git clone -q -b main \"file://$PWD/d%20b\" checkout
        sed -i 's,[.][.]/first,{URL},' 'd b/FETCH_HEAD'"
    );
    folder.sh(&script).expect(0, "");
    let origin = of(&folder.join("checkout")).unwrap();
    assert_eq!((origin.url.as_deref(), origin.is_unpushed), (Some(URL), false));
    // That repository is not known to have another commit.
    folder.sh("cd checkout; touch b; commit").expect(0, "");
    assert_eq!(of(&folder.join("checkout")).unwrap().url, None);
}
