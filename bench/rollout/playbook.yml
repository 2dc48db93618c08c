# The peer of the benchmark: a rolling restart of the same nginx, directly on the hosts.
- name: Upgrade the shop
  hosts: all
  serial: "{{ batches }}"
  max_fail_percentage: 0
  gather_facts: false
  tasks:
    - name: Copy the release
      ansible.builtin.copy:
        src: "{{ configuration }}"
        dest: /etc/shop.conf
        mode: "0644"

    # Testbed hosts have no service manager.
    - name: Restart the server
      ansible.builtin.shell: >
        start-stop-daemon --stop --oknodo --retry QUIT/10 --pidfile /tmp/shop.pid &&
        nginx -e /var/log/shop.log -c /etc/shop.conf

    - name: Check the new version
      ansible.builtin.uri:
        url: http://127.0.0.1:8000/orders?item=check
        status_code: 201
      register: response
      until: response.x_served.split()[0] == release
