---
# Finds what this run would replace, and which hosts it would reboot. It changes nothing.
- name: Compare the host's own settings with the design
  aic_ownership:
    network: "{{ aic_host.planned_network if aic_manage_network | bool else {} }}"
    used_names: "{{ aic_host.expected.interfaces }}"
    hostname: "{{ inventory_hostname }}"
    address: "{{ aic_address | default('') }}"
    initial_address: "{{ aic_initial_address | default('') }}"
    steps: "{{ aic_host.steps.host }}"
    joined: "{{ aic_facts.joined }}"
    kept_ports: "{{ aic_host.kept.ports }}"
    runtime_script: "{{ aic_host.runtime_script }}"
    take_over: "{{ aic_take_over }}"
  environment: "{{ aic_variables }}"
  register: aic_owned

- name: Compare the host's files with the bundle
  aic_files:
    files: "{{ aic_host.files }}"
    network: "{{ aic_host.network if aic_manage_network | bool else omit }}"
    logins: "{{ aic_logins or omit }}"
    kept_steps: "{{ aic_host.kept.steps }}"
  check_mode: true
  diff: false
  changed_when: false
  register: aic_preview
