---
- name: Read the boot ID
  ansible.builtin.command: cat /proc/sys/kernel/random/boot_id
  changed_when: false
  register: aic_boot

# The Ready condition alone can date from before the restart.
- name: Wait until the node is Ready
  ansible.builtin.command: >-
    {{ aic_plan.kubectl }} get node {{ inventory_hostname }} -o
    jsonpath='{.status.nodeInfo.bootID} {.status.nodeInfo.kubeletVersion} {.status.conditions[?(@.type=="Ready")].status}'
  delegate_to: "{{ aic_first }}"
  changed_when: false
  register: aic_node
  until: aic_node.stdout.split() == [aic_boot.stdout, aic_plan.release, 'True']
  retries: "{{ aic_step_timeout | int // 10 }}"
  delay: 10

- name: Uncordon the node
  ansible.builtin.command: "{{ aic_plan.kubectl }} uncordon {{ inventory_hostname }}"
  delegate_to: "{{ aic_first }}"
  when: "'uncordon' in aic_changes.pending or aic_cordoned.stdout | default('true') != 'true'"
  changed_when: true

- name: Record that the node is in service
  ansible.builtin.command: rm -f /var/lib/aic/pending/uncordon /var/lib/aic/pending/verify
  changed_when: true
