//! What a bundle needs and does not create. The README, the scripts and the rollout all read this
//! list, which the bundle has as `install/needs.tsv`.

mod components;
pub(super) mod connectivity;
pub(crate) mod duties;
pub(crate) mod existing;
mod exports;
mod groupings;
mod nodes;
mod objects;
mod outside;
pub(super) mod secrets;

use std::collections::BTreeSet;

use super::Artifacts;
use super::install::layer::UsersObject;
use super::install::tsv;
use crate::generate::Compilation;
use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::tree::At as _;
use secrets::Required;

pub(crate) const PATH: &str = "install/needs.tsv";

/// The kind of the devices that the cluster's own operator must provide in a pool.
pub(crate) const DEVICES: &str = "Devices";

/// Starts the need for the files of a pool's hosts.
pub(crate) const HOST_SETTINGS: &str = "each host must have the settings in";

/// Precedes the version of a driver that the owner of the cluster installs.
pub(crate) const CHECKED_DRIVER: &str = "the images were checked against driver ";

/// Precedes the GPU driver that the installer of the hosts must provide.
pub(crate) const HOST_DRIVER: &str = "for its GPUs, each host must have ";

/// The kind of a file server's permission. An NFS export has the value
/// `SERVER:/PATH RANGE,RANGE(OPTIONS)`.
pub(crate) const EXPORT: &str = "Export";
pub(crate) const DNS: &str = "DNS";

/// When a need must be met, and so what the plan does if it is not.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Due {
    /// Before the installation, which stops.
    Before,
    /// The user may create the object afterwards. Its pods wait for it.
    Later,
    /// An add-on or an operator may create the object.
    Addon,
    /// The cluster cannot tell whether the need is met.
    #[default]
    Manual,
}

impl Due {
    const ALL: [Self; 4] = [Self::Before, Self::Later, Self::Addon, Self::Manual];

    fn as_str(self) -> &'static str {
        match self {
            Self::Before => "before",
            Self::Later => "later",
            Self::Addon => "addon",
            Self::Manual => "manual",
        }
    }
}

/// A row of the list. docs/contributing/internals.md describes the columns and the kinds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Need {
    pub kind: String,
    pub namespace: String,
    pub name: String,
    /// For an object, its type for kubectl.
    pub value: String,
    pub due: Due,
    /// The keys of the objects that need it. Without any, the whole bundle does.
    pub users: BTreeSet<String>,
    /// A sentence for the README and for the plan, without its full stop.
    pub advice: String,
    /// The declaration that causes it, or `existing.COMPONENT`.
    pub source: String,
    /// The command that creates the object, if the user must.
    pub command: String,
}

impl Need {
    fn manual(kind: &str, name: &str, source: &str, advice: String) -> Self {
        Self {
            kind: kind.into(),
            name: name.into(),
            source: source.into(),
            advice,
            ..Self::default()
        }
    }

    /// The component of `existing` that must provide it.
    pub fn component(&self) -> Option<&str> {
        self.source.strip_prefix("existing.")
    }
}

pub(super) struct Needs {
    pub list: Vec<Need>,
    /// The Secrets and ConfigMaps of the list that the user must create.
    pub required: Vec<Required>,
}

impl Needs {
    /// Must run after the patches, which can add and remove references.
    pub fn of(
        c: &Compilation,
        artifacts: &Artifacts,
        copied: &[Object],
        programs: &[&str],
    ) -> Self {
        let applied = applied_objects(artifacts, copied);

        let (mut list, required) = objects::missing(c, artifacts, &applied);
        list.extend(nodes::of_placement(c, artifacts, &applied));
        list.extend(nodes::of_runtime_classes(c, &applied));
        list.extend(nodes::reach(c));
        list.extend(outside::all(c, programs));
        list.extend(components::all(c));
        list.extend(duties::required(c));
        Self { list, required }
    }

    /// The objects that have a command, with which the user creates them.
    pub fn objects_of_user(&self) -> Vec<UsersObject<'_>> {
        let mut objects = Vec::new();
        for need in self.list.iter().filter(|need| !need.command.is_empty()) {
            let Need { value, namespace, name, command, .. } = need;
            objects.push(UsersObject { resource: value, namespace, name, command });
        }
        objects
    }

    pub fn table(&self) -> String {
        let header =
            ["kind", "namespace", "name", "value", "due", "users", "advice", "source", "command"];
        let rows = self.list.iter().map(|need| {
            [
                need.kind.clone(),
                need.namespace.clone(),
                need.name.clone(),
                need.value.clone(),
                need.due.as_str().to_owned(),
                Vec::from_iter(need.users.iter().map(String::as_str)).join(" "),
                format!("{}.", need.advice),
                need.source.clone(),
                need.command.clone(),
            ]
        });
        tsv::write(header, rows)
    }
}

pub(crate) fn read(text: &str) -> Vec<Need> {
    let need = |row: tsv::Row| Need {
        kind: row.get("kind"),
        namespace: row.get("namespace"),
        name: row.get("name"),
        value: row.get("value"),
        due: Due::ALL.into_iter().find(|due| due.as_str() == row.get("due")).unwrap_or_default(),
        users: row.get("users").split_whitespace().map(str::to_owned).collect(),
        advice: row.get("advice").trim_end_matches('.').to_owned(),
        source: row.get("source"),
        command: row.get("command"),
    };
    tsv::read(text).into_iter().map(need).collect()
}

/// An object that the bundle gives to the API server.
struct Applied<'a> {
    file: &'a str,
    value: &'a serde_json::Value,
    /// Whether it is from a user's manifest.
    is_copied: bool,
}

impl Applied<'_> {
    /// The name by which the scripts know the object, such as `deployment.apps/shop/api`.
    fn key(&self) -> String {
        let Some(id) = crate::k8s::manifests::identity::ObjectId::of(self.value) else {
            return String::new();
        };

        let resource = format!("{}.{}", id.kind.to_lowercase(), id.group);
        let namespace = id.namespace.map(|name| name + "/").unwrap_or_default();
        format!("{}/{namespace}{}", resource.trim_end_matches('.'), id.name)
    }
}

fn applied_objects<'a>(artifacts: &'a Artifacts, copied: &'a [Object]) -> Vec<Applied<'a>> {
    let mut all = Vec::new();
    for prefix in ["kubernetes/", "install/olm/"] {
        for (file, document) in artifacts.documents_under(prefix) {
            let is_object = || document.value.at("metadata").at("name").is_string();
            if !file.starts_with("kubernetes/nodes/") && is_object() {
                all.push(Applied { file, value: &document.value, is_copied: false });
            }
        }
    }

    for object in copied {
        all.push(Applied { file: &object.file, value: &object.value, is_copied: true });
    }
    all
}
