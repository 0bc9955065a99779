//! Kubernetes objects, as the API server reads them.
//!
//! - In: YAML, JSON, CRDs and the `Design` that includes them.
//! - Out: validated objects with their identities, pods and source locations.
//! - Not here: creating objects, or deciding whether they fit a cluster.

pub mod manifests;
pub mod openapi;
