---
# Keys and tokens pass through memory only.
- name: Read the credentials # noqa: run-once[task]
  ansible.builtin.command: "{{ aic_command }}"
  delegate_to: "{{ aic_first }}"
  run_once: true
  changed_when: false
  no_log: true
  register: aic_credentials
  until: aic_credentials.rc == 0
  retries: 5
  delay: 20
  ignore_errors: true

# `no_log` would also hide the reason.
- name: Stop if the credentials are not available
  ansible.builtin.fail:
    msg: "{{ aic_credentials.stderr | default('the first control plane host is unreachable') }}"
  when: aic_credentials is failed

- name: Write the credentials
  ansible.builtin.command:
    cmd: /opt/aic/bin/aic-host unpack
    stdin: "{{ aic_credentials.stdout }}"
  changed_when: true
  no_log: true
