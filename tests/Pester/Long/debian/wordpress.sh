#!/bin/bash
# Runs on a testbed host: installs WordPress, or posts comments and logs each one with its HTTP status.
# usage: wordpress.sh install|comment
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
curl=(curl --silent --noproxy '*' --max-time 100 --output /dev/null)
site=http://127.0.0.1:8080

if [[ $1 == install ]]; then
    systemctl start mariadb
    mariadb -e "CREATE SCHEMA wordpress; GRANT ALL ON wordpress.* TO wordpress@localhost IDENTIFIED BY 'secret'"
    echo "<?php define('DB_PASSWORD', 'secret'); define('WP_HTTP_BLOCK_EXTERNAL', true);" >/etc/wordpress/config-default.php
    systemd-run --uid www-data -E PHP_CLI_SERVER_WORKERS=3 \
        php -d sendmail_path=/bin/true -S "${site#*//}" -t /usr/share/wordpress
    "${curl[@]}" --fail --retry 30 --retry-delay 1 --retry-connrefused "$site/wp-admin/install.php?step=2" \
        --data 'weblog_title=t&user_name=a&admin_password=a&admin_password2=a&admin_email=a@example.invalid'
    : >/tmp/comments
    exit
fi

# WordPress limits the comments of each address.
for number in $(seq 10000); do
    "${curl[@]}" --interface "127.1.$((number / 200)).$((number % 200 + 1))" --write-out "c$number %{http_code}\n" \
        --data "comment_post_ID=1&author=a&email=$number@example.invalid&comment=c$number" "$site/wp-comments-post.php"
done >>/tmp/comments
