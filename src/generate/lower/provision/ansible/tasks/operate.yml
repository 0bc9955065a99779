---
# Runs install/operate.sh with `aic_arguments` on a healthy control plane host. The script goes through
# standard input, so that a check changes no file.
- name: "Run operate.sh {{ aic_arguments[0] }}"
  ansible.builtin.command:
    argv: "{{ ['sh', '-s', '--'] + aic_arguments }}"
    stdin: "{{ lookup('file', playbook_dir ~ '/../install/operate.sh') }}"
  environment:
    PATH: "{{ aic_shell.PATH }}"
    # The shared address can be on the host that is removed.
    AIC_KUBECTL: "{{ aic_plan.kubectl }} --server https://127.0.0.1:6443 --tls-server-name kubernetes"
    AIC_TIMEOUT: "{{ aic_wait | default(aic_drain_timeout) }}"
    AIC_ACCEPT_DATA_LOSS: "{{ 'yes' if aic_accept_data_loss | bool else '' }}"
  delegate_to: "{{ aic_first }}"
  become: true
  check_mode: "{{ ansible_check_mode and aic_arguments[0] != 'describe' }}"
  register: aic_operation
  changed_when: aic_arguments[0] in ['leave', 'forget'] or ' deleted' in aic_operation.stdout | default('')
  failed_when: aic_operation.rc | default(0) not in aic_codes | default([0])
