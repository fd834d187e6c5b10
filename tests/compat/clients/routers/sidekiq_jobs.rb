# The jobs of routers.py with Sidekiq, through Sentinels. It fetches with BRPOP, or with GitLab's reliable fetch.

# The worker gets other arguments, so the mode reaches it through the environment.
RELIABLE = (ENV["JOBS_FETCH"] ||= ARGV[0]) == "reliable"

begin
  require "sidekiq"
  require "sidekiq-reliable-fetch" if RELIABLE
rescue LoadError
  puts "SKIPPED: it needs the Debian package #{RELIABLE ? "ruby-gitlab-sidekiq-fetcher" : "ruby-sidekiq"}"
  exit
end

password = ENV["JOBS_PASSWORD"]
sentinels = ENV.fetch("JOBS_HOSTS", "").split(",").map { |host| { host: host, port: ENV["JOBS_PORT"], password: password } }
options = { url: "redis://mymaster", sentinels: sentinels, role: :master }
options.update(url: "rediss://mymaster", password: password, ssl_params: { ca_file: ENV["JOBS_CA"] }) if password
options.update(db: 1) if RELIABLE
Sidekiq.configure_client { |config| config.redis = options }
Sidekiq.configure_server do |config|
  config.redis = options
  if RELIABLE
    # By default it looks for the jobs of dead workers once an hour.
    config.options.update(cleanup_interval: 5, lease_interval: 5)
    Sidekiq::ReliableFetch.setup_reliable_fetch!(config)
  end
end

def note(event, number)
  File.write(ENV["JOBS_JOURNAL"], "#{event} #{number} #{Time.now.to_f}\n", mode: "a")
end

class Job
  include Sidekiq::Worker

  def perform(number)
    note("done", number)
  end
end

# redis-rb 4 does not wrap the errors of a TLS handshake that the death of a server breaks off.
def add(number)
  Job.perform_async(number)
  note("acknowledged", number)
  sleep 0.1
rescue Redis::BaseError, Errno::ECONNRESET, OpenSSL::SSL::SSLError => error
  warn error.message
  sleep 0.1
  retry
end

# The worker loads this file for the class Job.
return if Sidekiq.server?

case ARGV[1]
when "check" then puts "Sidekiq #{Sidekiq::VERSION}, #{ARGV[0]} fetch"
when "add" then 1.step { |number| add(number) }
when "work" then exec "sidekiq", "--concurrency", "2", "--require", File.expand_path(__FILE__)
end
