//! A comparison reads the generated objects of a design, but parses those of a saved bundle.

use aic::internal::base::FileId;
use aic::internal::lower::{Content, lower, yaml};
use aic::internal::manifests::yaml::parse;

use crate::common::{checked, example, with_file};

/// Values that YAML can turn into another type.
const PATCH: &str = r#"
patch unusual {
  target = "ClusterPolicy/*"
  merge { metadata { annotations {
    on = "010", n = "1_000", a = "null", b = "", c = "1e3", d = "x\n---\ny\n", e = "机架: #1"
  } } }
}
"#;

#[test]
fn a_written_object_parses_to_the_generated_one() {
    for name in ["workstations", "production", "university"] {
        let files = example(name);
        let c = checked(&with_file(&files, "cluster.aic", &(files["cluster.aic"].clone() + PATCH)));
        assert!(!c.has_errors(), "{name}: {:?}", c.diagnostics);

        for (path, content) in lower(&c).files {
            let Content::Documents(documents) = content else { continue };
            for document in documents {
                let (parsed, fault) = parse(FileId(0), &yaml::document(&document));
                assert_eq!((parsed[0].json(), fault), (document.value, None), "{name}: {path}");
            }
        }
    }
}
