<?php
// Tells the test what it was asked, and answers as the test orders, line by line. See director.ts.
declare(strict_types=1);

function describeRequest(): string
{
    $body = hash_file('md5', 'php://input');
    return json_encode($_SERVER + ['BODY' => $body, 'FORM' => md5(serialize($_POST))], JSON_THROW_ON_ERROR | JSON_INVALID_UTF8_SUBSTITUTE);
}

/** @param array{status?: int, headers?: list<string>, piece?: string} $order */
function obey(array $order): void
{
    foreach ($order['headers'] ?? [] as $header) {
        header($header, false);
    }
    if (isset($order['status'])) {
        http_response_code($order['status']);
    }
    if (isset($order['piece'])) {
        echo $order['piece'];
        flush();
    }
}

if (!isset($_SERVER['HTTP_X_VISIT'])) {
    exit(str_repeat('healthy ', 100));
}
while (ob_get_level() > 0) {
    ob_end_clean();
}
$director = stream_socket_client('unix://DIRECTOR_SOCKET');
fwrite($director, describeRequest() . "\n");
while (($line = fgets($director)) !== false) {
    obey(json_decode($line, true, flags: JSON_THROW_ON_ERROR));
}
