# Sidekiq's jobs for queues.py: plain ones, scheduled ones and retries.

begin
  require "sidekiq"
  require "sidekiq/api"
rescue LoadError
  puts "SKIPPED: it needs the Debian package ruby-sidekiq"
  exit
end

ENV["REDIS_URL"] = ENV["QUEUE_URL"]

def note(event, number)
  File.write(ENV["QUEUE_JOURNAL"], "#{event} #{number}\n", mode: "a")
end

class Job
  include Sidekiq::Worker

  def perform(number)
    tried = "#{ENV["QUEUE_JOURNAL"]}.#{number}"
    if number % 100 == 1 && !File.exist?(tried)
      File.write(tried, "")
      raise "the first attempt fails"
    end
    note("done", number)
  end
end

def add(number)
  number % 10 == 2 ? Job.perform_in(1, number) : Job.perform_async(number)
  note("acknowledged", number)
rescue Redis::BaseError => error
  warn error.message
  note("refused", number)
  sleep 0.1
end

def inspect_queue
  # A worker reports its counts every five seconds.
  sleep 0.5 until (stats = Sidekiq::Stats.new).processed > stats.failed && stats.failed > 0 && stats.enqueued == 0
  raise stats.inspect unless [stats.scheduled_size, stats.retry_size, stats.dead_size] == [0, 0, 0]
  raise "the worker is not listed" unless Sidekiq::ProcessSet.new.map { |process| process["queues"] } == [["default"]]
end

def list_jobs
  [Sidekiq::Queue, Sidekiq::ScheduledSet, Sidekiq::RetrySet, Sidekiq::DeadSet].each do |place|
    place.new.each { |job| puts "#{job.args[0]} #{place}" }
  end
end

# The worker loads this file for the class Job.
return if Sidekiq.server?

case ARGV[0]
when "check" then puts "Sidekiq #{Sidekiq::VERSION}"
when "add" then $stdin.each_line { |line| Range.new(*line.split.map(&:to_i), true).each { |number| add(number) } }
when "work" then exec "sidekiq", "--require", File.expand_path(__FILE__)
when "inspect" then inspect_queue
when "list" then list_jobs
end
