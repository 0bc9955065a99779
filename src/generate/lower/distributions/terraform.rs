//! Builds Terraform configurations for GKE and AKS in JSON syntax, where `//` keys are comments
//! (developer.hashicorp.com/terraform/language/syntax/json).

use serde_json::{Map, Value, json};

use crate::generate::Compilation;
use crate::language::design::{Capacity, FabricKind, Host, NodeGroup, Pool, PoolId};
use crate::plan::nodes::clouds;
use crate::plan::nodes::registration::Registration;

/// A Terraform configuration with input variables and resources.
pub struct Configuration {
    value: Value,
}

impl Configuration {
    /// Creates a configuration that requires one provider with a version constraint.
    pub fn new(comment: &str, provider: &str, source: &str, version: &str) -> Self {
        Self {
            value: json!({
                "//": comment,
                "terraform": {
                    "required_providers": { provider: { "source": source, "version": version } }
                }
            }),
        }
    }

    pub fn provider(&mut self, name: &str, settings: Value) {
        self.value["provider"][name] = settings;
    }

    /// Adds an input variable that the user must set.
    pub fn variable(&mut self, name: &str, description: &str) {
        self.value["variable"][name] = json!({ "type": "string", "description": description });
    }

    /// Adds a resource, with `reason` as its comment.
    pub fn resource(&mut self, kind: &str, name: &str, reason: &str, fields: Value) {
        let mut body = Map::new();
        if !reason.is_empty() {
            body.insert("//".into(), reason.into());
        }
        if let Value::Object(fields) = fields {
            body.extend(fields);
        }
        self.value["resource"][kind][name] = body.into();
    }

    /// Serializes the configuration.
    pub fn text(&self) -> String {
        format!("{:#}\n", self.value)
    }
}

/// Converts a pool or cluster name to a Terraform identifier.
pub fn identifier(name: &str) -> String {
    name.replace('-', "_")
}

/// A cloud node pool.
pub struct Group<'a> {
    /// The pool's ID in the design.
    pub id: PoolId,
    /// The pool.
    pub pool: &'a Pool,
    /// A representative host. All hosts in the pool are identical.
    pub host: &'a Host,
    /// The node group settings, including its size.
    pub nodes: &'a NodeGroup,
    pub capacity: Capacity,
}

/// The design's cloud node pools.
pub fn groups(c: &Compilation) -> impl Iterator<Item = Group<'_>> {
    let pools = c.design.pools.with_ids();
    pools.filter_map(|(id, pool)| {
        Some(Group {
            id,
            pool,
            host: &c.design.hosts[*pool.hosts.first()?],
            nodes: pool.nodes.as_ref()?,
            capacity: clouds::capacity(&c.design, pool),
        })
    })
}

impl Group<'_> {
    /// The machine type.
    pub fn machine(&self) -> &str {
        self.host.system.instance_type.as_deref().unwrap_or("")
    }

    /// The root disk size in GiB.
    pub fn disk_size(&self) -> i64 {
        i64::try_from(self.nodes.root_volume.whole() >> 30).unwrap_or(i64::MAX)
    }

    /// Whether one of the pool's fabrics requires a placement group.
    pub fn has_placement_group(&self, c: &Compilation) -> bool {
        let mut fabrics = self.pool.rdma.iter().flat_map(|r| &r.fabrics);
        fabrics.any(|id| {
            let kind = &c.design.fabrics[*id].kind;
            matches!(kind, FabricKind::Managed { placement_group: true, .. })
        })
    }

    /// Whether the pool uses spot instances.
    pub fn is_spot(&self) -> bool {
        self.capacity == Capacity::Spot
    }

    /// The node labels that the provider accepts.
    pub fn labels(&self, c: &Compilation) -> Value {
        json!(Registration::of(&c.design, &c.nodes, self.id).labels)
    }

    /// The zones that contain the pool's hosts.
    pub fn zones(&self, c: &Compilation) -> Vec<String> {
        clouds::zones(&c.design, self.pool).into_iter().map(str::to_owned).collect()
    }
}
