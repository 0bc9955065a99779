---
# Selects the address of each host. Until a host has moved, another machine can have its planned address.
- name: Ask the machine at the planned address for its name
  ansible.builtin.command: uname -n
  when: aic_initial_address is defined and aic_address is defined and query('aic_ssh', aic_address, aic_initial_address) is all
  vars:
    ansible_ssh_extra_args: -o StrictHostKeyChecking=yes
    ansible_become: false
  ignore_unreachable: true
  check_mode: false
  changed_when: false
  failed_when: false
  register: aic_planned

- name: Use the initial address
  ansible.builtin.set_fact:
    ansible_host: "{{ aic_initial_address }}"
  when:
    - aic_initial_address is defined
    - aic_planned.stdout | default('') != inventory_hostname
    - aic_planned is not skipped or not lookup('aic_ssh', aic_address | default(inventory_hostname))

- name: Connect to the host
  ansible.builtin.command: uname -n
  check_mode: false
  changed_when: false
  ignore_unreachable: true
  ignore_errors: true
  register: aic_contact

- name: Explain why sudo failed
  ansible.builtin.fail:
    msg: "{{ aic_contact.msg }}. If sudo needs a password on {{ inventory_hostname }}, add -K to the command."
  when: aic_contact is failed and aic_contact is reachable
