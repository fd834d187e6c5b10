<?php
// Laravel's jobs for queues.py: plain ones, delays and retries. The settings are those of a new application.

use Illuminate\Contracts\Debug\ExceptionHandler;
use Illuminate\Contracts\Queue\ShouldQueue;
use Illuminate\Foundation\Application;
use Illuminate\Queue\InteractsWithQueue;
use Illuminate\Queue\WorkerOptions;

if (!extension_loaded('redis') || !@include_once 'Illuminate/autoload.php') {
    exit("SKIPPED: it needs the Debian packages php-laravel-framework and php-redis\n");
}

function note(string $event, int $number): void
{
    file_put_contents(getenv('QUEUE_JOURNAL'), "$event $number\n", FILE_APPEND);
}

class Job implements ShouldQueue
{
    use InteractsWithQueue;

    public $tries = 3;

    public function __construct(public int $number)
    {
    }

    public function handle(): void
    {
        if ($this->number % 10 == 1 && $this->attempts() == 1) {
            throw new RuntimeException('the first attempt fails');
        }
        note('done', $this->number);
    }
}

function application(): Application
{
    $app = new Application(getenv('TEST_TMPDIR'));
    $app->instance('config', new Illuminate\Config\Repository([
        'database' => ['redis' => [
            'client' => 'phpredis',
            'options' => ['prefix' => 'laravel_database_'],
            'default' => ['url' => getenv('QUEUE_URL')],
        ]],
        'logging' => ['default' => 'errorlog', 'channels' => ['errorlog' => ['driver' => 'errorlog']]],
        'queue' => ['default' => 'redis', 'connections' => ['redis' => [
            'driver' => 'redis', 'connection' => 'default', 'queue' => 'default', 'retry_after' => 90,
        ]]],
    ]));
    $app->singleton(ExceptionHandler::class, Illuminate\Foundation\Exceptions\Handler::class);
    $app->register(Illuminate\Bus\BusServiceProvider::class);
    $app->register(Illuminate\Queue\QueueServiceProvider::class);
    $app->register(Illuminate\Redis\RedisServiceProvider::class);
    Illuminate\Support\Facades\Facade::setFacadeApplication($app);
    return $app;
}

function add(Application $app, int $number): void
{
    try {
        $number % 10 == 2 ? $app['queue']->later(1, new Job($number)) : $app['queue']->push(new Job($number));
        note('acknowledged', $number);
    } catch (RedisException $error) {
        error_log($error->getMessage());
        note('refused', $number);
        $app['redis']->purge(); // The next job gets a new connection, as the next request to a web server would.
        usleep(100000);
    }
}

function number_of(string $payload): int
{
    return unserialize(json_decode($payload)->data->command)->number;
}

function list_jobs(Application $app): void
{
    foreach (['' => 'lrange', ':delayed' => 'zrange', ':reserved' => 'zrange'] as $suffix => $read) {
        foreach ($app['redis']->$read("queues:default$suffix", 0, -1) as $payload) {
            echo number_of($payload), " queues:default$suffix\n";
        }
    }
}

$app = application();
switch ($argv[1]) {
    case 'check':
        echo 'Laravel ', $app->version(), "\n";
        break;
    case 'add':
        while ([$first, $end] = fscanf(STDIN, '%d %d')) {
            for ($number = $first; $number < $end; $number++) {
                add($app, $number);
            }
        }
        break;
    case 'work':
        exit($app['queue.worker']->daemon('redis', 'default', new WorkerOptions()));
    case 'list':
        list_jobs($app);
        break;
    case 'inspect':
        // The size includes delayed and reserved jobs.
        while ($app['queue']->size() > 0) {
            usleep(100000);
        }
        break;
}
