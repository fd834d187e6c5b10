<?php
// The calls of restarts.py with phpredis or Predis.
[$isPredis, $addresses] = [$argv[1] == "predis", array_slice($argv, 2)];
if ($isPredis ? !@include "Predis/Autoloader.php" : !class_exists("RedisCluster")) {
    exit("SKIPPED: it needs the Debian package " . ($isPredis ? "php-predis" : "php-redis") . "\n");
}
if (!$addresses) {
    exit;
}
error_reporting(E_ERROR);

function scanPhpredis($client, $isTagged, $pattern)
{
    foreach ($isTagged ? [$pattern] : $client->_masters() as $master) {
        $cursor = null;
        do {
            yield from $client->scan($cursor, $master, $pattern, 1000) ?: [];
        } while ($cursor > 0);
    }
}

function scanPredis($client, $isTagged, $pattern)
{
    $cluster = $client->getConnection();
    $slot = $cluster->getClusterStrategy()->getSlotByKey($pattern);
    foreach ($isTagged ? [$cluster->getConnectionBySlot($slot)] : $cluster as $master) {
        yield from new Predis\Collection\Iterator\Keyspace(new Predis\Client($master), $pattern, 1000);
    }
}

if ($isPredis) {
    Predis\Autoloader::register();
    $client = new Predis\Client(array_map(fn ($address) => "tcp://$address", $addresses), ["cluster" => "redis"]);
} else {
    $client = new RedisCluster(null, $addresses, 1.5, 1.5);
}
while ($line = fgets(STDIN)) {
    [$verb, $word] = explode(" ", trim($line));
    try {
        if ($verb == "set") {
            echo $client->set($word, 1) ? "ok\n" : "error refused\n";
        } else {
            $keys = ($isPredis ? "scanPredis" : "scanPhpredis")($client, $verb == "tagged", $word);
            echo "ok " . implode(" ", iterator_to_array($keys, false)) . "\n";
        }
    } catch (Exception $error) {
        echo "error " . json_encode($error->getMessage()) . "\n";
    }
}
