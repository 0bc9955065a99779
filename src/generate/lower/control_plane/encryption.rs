//! Generates `encryption.yaml`, which encrypts Secrets at rest in etcd.

use super::super::kinds::kubeadm::{
    EncryptedResources, EncryptionConfiguration, Identity, Key, Keys, Provider,
};
use super::super::object::Document;
use super::Files;

/// Builds the EncryptionConfiguration with a placeholder, because bundles contain no keys.
pub fn configuration(files: &Files) -> Document {
    let keys = vec![Key { name: "aic-1", secret: "KEY_IS_MADE_ON_THE_HOST" }];
    let providers = vec![
        Provider { secretbox: Some(Keys { keys }), identity: None },
        Provider { secretbox: None, identity: Some(Identity {}) },
    ];
    files
        .document(&EncryptionConfiguration {
            resources: vec![EncryptedResources { resources: vec!["secrets"], providers }],
        })
        .because(
            "",
            "The bundle contains no key. `aic-kubeadm encryption-key` generates it on the host. \
            The \
            API server does not start with the placeholder.",
        )
        .because(
            "/resources/0/providers/1",
            "Reads data that was written before encryption was enabled. Never list this provider \
            first.",
        )
}
