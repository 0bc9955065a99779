---
- name: Check whether the node is already cordoned
  ansible.builtin.command: "{{ aic_plan.kubectl }} get node {{ inventory_hostname }} -o jsonpath={.spec.unschedulable}"
  delegate_to: "{{ aic_first }}"
  changed_when: false
  check_mode: false
  register: aic_cordoned

# A node that an administrator has cordoned stays cordoned.
- name: Record that the node must be uncordoned
  ansible.builtin.file:
    path: /var/lib/aic/pending/uncordon
    state: touch
    mode: "0644"
  when: aic_cordoned.stdout != 'true'

- name: Drain the node
  ansible.builtin.command: >-
    {{ aic_plan.kubectl }} drain {{ inventory_hostname }}
    --ignore-daemonsets --delete-emptydir-data --timeout={{ aic_drain_timeout }}s
  delegate_to: "{{ aic_first }}"
  changed_when: true
