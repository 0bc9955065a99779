---
# Runs the list `aic_list` in order.
- name: List the steps
  ansible.builtin.debug:
    msg: "{{ aic_list | map(attribute='title') }}"

- name: Copy credentials from the first control plane host
  ansible.builtin.include_tasks: credentials.yml
  loop: "{{ aic_list | selectattr('credentials', 'defined') | map(attribute='credentials') }}"
  loop_control: {loop_var: aic_command}
  when: not ansible_check_mode

- name: Run the steps
  aic_steps:
    run: "{{ aic_list }}"
    timeout: "{{ aic_step_timeout }}"
