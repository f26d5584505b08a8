<?php
// Written by Nonet. Has the Laravel in the current folder open its default database, which its first page may not need.
// observe_page.php runs it in the place of a page.
declare(strict_types=1);

require getcwd() . '/vendor/autoload.php';
$app = require getcwd() . '/bootstrap/app.php';
$app->make('Illuminate\Contracts\Console\Kernel')->bootstrap();
$app->make('db')->connection()->getPdo();
