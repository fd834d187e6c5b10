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

function check(bool $holds, string $otherwise): void
{
    $holds or throw new RuntimeException($otherwise);
}

function timed(callable $action): int
{
    $began = hrtime(true);
    $action();
    return intdiv(hrtime(true) - $began, 1000000);
}

// A command that waits too long for the locks of a long transaction does nothing, and may be sent again.
function repeated(callable $action): callable
{
    return function () use ($action) {
        while (true) {
            try {
                return $action();
            } catch (RedisException $error) {
                str_starts_with($error->getMessage(), 'TIMEOUT ') or throw $error;
            }
        }
    };
}

// Stores what later() would, but many jobs with one command. They are due in the order of their numbers.
function load_due(Application $app, int $count, int $size): void
{
    $create = fn (int $number) => $this->createPayload(new Job($number), 'queues:default');
    foreach (array_chunk(range(1, $count), max(1, intdiv(256 << 10, $size))) as $numbers) {
        $words = [];
        foreach ($numbers as $number) {
            $open = substr($create->call($app['queue']->connection(), $number), 0, -1) . ',"padding":"';
            $room = $size - strlen($open) - 2;
            check($room >= 0, 'a job needs ' . $size - $room . ' bytes');
            array_push($words, $number, $open . substr(base64_encode(random_bytes($size)), 0, $room) . '"}');
        }
        $added = $app['redis']->client()->zadd('queues:default:delayed', ...$words);
        check($added === count($numbers), 'ZADD: ' . $app['redis']->getLastError());
    }
}

// The other client of migrate(). Until its input ends, it writes both keys of the move, with negative numbers.
// It takes no jobs, since a worker would make the move itself.
function push_beside(Application $app): void
{
    stream_set_blocking(STDIN, false);
    $count = $longest_ms = 0;
    do {
        $is_last = fgets(STDIN) === false && feof(STDIN);
        $job = new Job(-(++$count));
        $longest_ms = max($longest_ms, timed(repeated(fn () => $app['queue']->push($job))));
        $longest_ms = max($longest_ms, timed(repeated(fn () => $app['queue']->later(86400, $job))));
        echo $count == 1 ? "ready\n" : '';
    } while (!$is_last);
    echo "$count $longest_ms\n";
}

function check_moved(Application $app, int $count, int $pushed): void
{
    $queued = [];
    while ($payloads = $app['redis']->lrange('queues:default', count($queued), count($queued) + 999)) {
        array_push($queued, ...array_map('number_of', $payloads));
    }
    // The move is atomic, so no job of the other client is among the moved ones.
    $moved = array_splice($queued, (int) array_search(1, $queued), $count);
    check($moved === range(1, $count), 'the due jobs are not in the queue in their order');
    check($queued === range(-1, -$pushed), "the other client's jobs are not in the queue in their order");
    check($app['redis']->zcard('queues:default:delayed') === $pushed, 'the number of delayed jobs is wrong');
    check($app['redis']->llen('queues:default:notify') === $count + $pushed, 'the number of notifications is wrong');
}

function migrate(Application $app, int $count, int $size): void
{
    printf("  load: %d ms\n", timed(fn () => load_due($app, $count, $size)));
    $other = proc_open([PHP_BINARY, __FILE__, 'push'], [['pipe', 'r'], ['pipe', 'w']], $pipes);
    check(fgets($pipes[1]) === "ready\n", 'the other client has not started');
    printf("  migrate: %d ms\n", timed(function () use ($app, $count) {
        $moved = $app['queue']->migrateExpiredJobs('queues:default:delayed', 'queues:default');
        check(is_array($moved) && count($moved) == $count, 'the move has failed: ' . $app['redis']->getLastError());
    }));
    fclose($pipes[0]);
    [$pushed, $longest_ms] = fscanf($pipes[1], '%d %d');
    check(proc_close($other) == 0, 'the other client has failed');
    printf("  another client added %d jobs, and waited at most %d ms\n", 2 * $pushed, $longest_ms);
    check_moved($app, $count, $pushed);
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
    case 'bulk':
        migrate($app, (int) $argv[3], (int) $argv[4]);
        break;
    case 'push':
        push_beside($app);
        break;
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
