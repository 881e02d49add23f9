<?php
// A first login and a new contact, through Roundcube's own classes. Its web pages would need an IMAP server.
define('INSTALL_PATH', '/var/lib/roundcube/');
require INSTALL_PATH . 'program/include/clisetup.php';

if ($argv[1] === '--install') {
    rcmail_utils::db_init(INSTALL_PATH . 'SQL');
    exit;
}

$token = $argv[1];
$database = rcmail::get_instance()->get_dbh();
$require = fn ($result) => $result ?: throw new Exception($database->is_error() ?: 'a step had no result');

$user = $require(rcube_user::create($token, 'localhost'));
$contacts = new rcube_contacts($database, $user->ID);
$group = $require($contacts->create_group($token));
$contact = $require($contacts->insert(['name' => $token, 'email' => "$token@example.org"]));
$require($contacts->add_to_group($group['id'], [$contact]));
