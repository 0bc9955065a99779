//! Represents the manifests that `aic check` receives in addition to a design, or instead of one.

use super::*;

impl Builder<'_, '_> {
    /// Adds the workload that owns the files' objects. Without a design, every component may exist
    /// in the cluster, and the only pool has no known hosts.
    pub(super) fn add_checked_files(&self, design: &mut Design) {
        let Some(checked) = self.lang.checked_files() else { return };
        // No line declares the workload. Diagnostics lose their labels in this empty source.
        let file = self.lang.map.borrow_mut().add("--files", "");
        let (head, is_valid) = (Span { file, start: 0, end: 0 }, Cell::new(true));
        let reader = |node| self.reader(Rc::new(node), &is_valid);
        if !checked.has_design && !design.cluster.sound {
            let declaration = reader(Node::empty(&Cluster::SHAPE, head, "".into()));
            let defaults = self.cluster(&declaration, true);
            design.cluster = Cluster { existing: Existing::ALL.to_vec(), sound: true, ..defaults };
            design.pools.push(self.default_pool());
        }

        let holder = self.holder(design, head);
        if design.workloads.iter().all(|workload| workload.at.source != holder.at.source) {
            design.workloads.push(holder);
        }
    }

    /// A workload for objects that no `manifest` declaration includes.
    pub(super) fn holder(&self, design: &Design, head: Span) -> Workload {
        let mut node = Node::empty(&Workload::SHAPE, head, "".into());
        node.model = Workload::SHAPE.model(WorkloadWord::Manifest.as_str());
        let (name, source) = (CHECKED_FILES.replace('_', "-"), format!("workload.{CHECKED_FILES}"));
        let at = Origin { source: source.into(), head, whole: head, ..Origin::default() };
        let defaults = self.workload(design, &self.reader(Rc::new(node), &Cell::new(true)));
        Workload { namespace: name.clone(), name, sound: true, at, ..defaults }
    }
}
