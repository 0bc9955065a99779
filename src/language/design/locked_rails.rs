//! What a lock file records about pods on rails: address blocks and the names of objects.

use std::collections::BTreeMap;

/// The rail entries of a lock file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LockedRails {
    /// By the path of the network, such as `rail[0]`.
    pub(crate) networks: BTreeMap<String, LockedNetwork>,
    /// By the name of the pool.
    pub(crate) pools: BTreeMap<String, LockedPool>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LockedNetwork {
    /// The name of the IPPool or CIDRPool.
    pub address_pool: Option<String>,
    /// The number of addresses that nv-ipam gives to each node.
    pub block: Option<u32>,
    /// The names of the secondary networks, by their users: `sriov`, `host_device`,
    /// `shared.INTERFACE` or `pool.NAME`.
    pub attachments: BTreeMap<String, String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LockedPool {
    /// The server model that the pool was installed with.
    pub system: Option<String>,
    /// Whether the names of the SR-IOV policies start with the name of the pool.
    pub prefixed: Option<bool>,
}

impl LockedRails {
    pub(crate) const NONE: Self = Self { networks: BTreeMap::new(), pools: BTreeMap::new() };

    pub(crate) fn is_empty(&self) -> bool {
        self.networks.is_empty() && self.pools.is_empty()
    }

    /// Takes over the entries of a plan, which has kept every locked value that is still in use.
    pub(crate) fn update(&mut self, planned: &Self) {
        self.networks.extend(planned.networks.clone());
        self.pools.extend(planned.pools.clone());
    }
}
