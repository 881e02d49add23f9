# Enables Redmine's REST API, as an administrator would, and serves Redmine.
require "./config/environment"

Setting.rest_api_enabled = "1"
Setting.notified_events = []
User.find_by_login("admin").update!(must_change_passwd: false)
Rack::Handler::WEBrick.run(Rails.application, Host: "127.0.0.1", Port: ARGV[0])
