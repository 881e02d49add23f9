<?php
// The worker for PDO, which has no pool and no timeouts. ../workload.py describes the protocol.

function describe(PDOException $error): string
{
    return "[{$error->getCode()}] {$error->getMessage()}";
}

function runOptional(PDO $pdo, string $sql, string $token, array &$errors): void
{
    try {
        $pdo->exec('savepoint optional');
        $statement = $pdo->prepare($sql);
        $statement->execute([$token]);
        $pdo->exec('release optional');
    } catch (PDOException $error) {
        $errors[] = describe($error);
        $pdo->exec('rollback to optional');
    }
}

// On return, PDO frees the last statement with DEALLOCATE, and ignores the result.
function runSteps(PDO $pdo, array $steps, string $token, array &$errors): void
{
    foreach ($steps as $step) {
        [$verb, $argument] = explode(' ', $step, 2);
        if ($verb === 'pause') {
            usleep(1000 * (int) $argument);
        } elseif ($verb === 'try') {
            runOptional($pdo, $argument, $token, $errors);
        } else {
            $statement = $pdo->prepare($argument);
            $statement->execute([$token]);
        }
    }
}

function tryReset(?PDO $pdo): bool
{
    try {
        return $pdo && ($pdo->inTransaction() ? $pdo->rollBack() : $pdo->exec('select 1') !== false);
    } catch (PDOException) {
        return false;
    }
}

echo 'of PHP ', PHP_VERSION, "\n";
$pdo = null;
while ($line = fgets(STDIN)) {
    $fields = explode("\t", rtrim($line));
    [$token, $ending] = $fields;
    [$outcome, $errors] = ['failed', []];
    try {
        $pdo ??= new PDO('pgsql:');
        if ($ending === 'autocommit') {
            $outcome = 'unknown';
        } else {
            $pdo->beginTransaction();
        }
        runSteps($pdo, array_slice($fields, 3), $token, $errors);
        if ($ending === 'commit') {
            $outcome = 'unknown';
            $pdo->commit();
        } elseif ($ending === 'rollback') {
            $pdo->rollBack();
        }
        $outcome = $ending === 'rollback' ? 'rolled-back' : 'committed';
    } catch (PDOException $error) {
        $errors[] = describe($error);
        $pdo = tryReset($pdo) ? $pdo : null;
    }
    echo "$token\t$outcome\t", preg_replace('/\s+/', ' ', implode(' | ', $errors)), "\n";
}
