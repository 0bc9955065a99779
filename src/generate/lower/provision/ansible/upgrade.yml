---
# Upgrades Kubernetes: an etcd snapshot, then the control plane, then the workers in batches.
- name: Preflight
  ansible.builtin.import_playbook: preflight.yml
  vars:
    aic_upgrade: true
    aic_continues: true

- name: Upgrade joined hosts
  ansible.builtin.import_playbook: update.yml
  vars:
    aic_upgrade: true

- name: Report
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Report
      ansible.builtin.import_tasks: tasks/report.yml
