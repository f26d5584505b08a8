<?php
// Sends the mail on standard input, which is JSON, with the library that it names.

declare(strict_types=1);

use PHPMailer\PHPMailer\PHPMailer;
use Symfony\Component\Mime\Address;
use Symfony\Component\Mime\Email;

require '/usr/share/wordpress/wp-includes/PHPMailer/Exception.php';
require '/usr/share/wordpress/wp-includes/PHPMailer/PHPMailer.php';
require '/usr/share/php/Symfony/Component/Mime/autoload.php';

/** As a contact form does it: names are not quoted, and lines are not wrapped. */
function send_with_mail(stdClass $mail): void {
  $join = fn(array $people): string => implode(', ', array_map(fn($one) => "$one->name <$one->address>", $people));
  $headers = ['From' => $join([$mail->from]), 'Cc' => $join($mail->cc), 'Bcc' => $join($mail->bcc)];
  $headers['Content-Type'] = 'text/plain; charset=UTF-8';
  if (!mail($join($mail->to), $mail->subject, $mail->text, array_filter($headers))) exit(1);
}

function send_with_phpmailer(stdClass $mail): void {
  $mailer = new PHPMailer(true);
  $mailer->CharSet = 'UTF-8';
  $mailer->setFrom($mail->from->address, $mail->from->name);
  foreach ($mail->to as $person) $mailer->addAddress($person->address, $person->name);
  foreach ($mail->cc as $person) $mailer->addCC($person->address, $person->name);
  foreach ($mail->bcc as $person) $mailer->addBCC($person->address, $person->name);
  $mailer->Subject = $mail->subject;
  $mailer->Body = $mail->text;
  $mailer->addStringAttachment('Invoice', 'invoice.pdf');
  $mailer->send();
}

/** Symfony Mime writes the mail. It is handed over as by Symfony Mailer's sendmail transport, with or without -bs. */
function send_with_symfony(stdClass $mail, bool $uses_smtp): void {
  $convert = fn(array $people): array => array_map(fn($one) => new Address($one->address, $one->name), $people);
  $email = (new Email())->from(...$convert([$mail->from]))->to(...$convert($mail->to));
  if ($mail->cc !== []) $email->cc(...$convert($mail->cc));
  $text = str_replace("\n.", "\n..", $email->subject($mail->subject)->text($mail->text)->toString());

  $sendmail = strtok(ini_get('sendmail_path'), ' ');
  $recipients = array_column([...$mail->to, ...$mail->cc, ...$mail->bcc], 'address');
  if ($uses_smtp) {
    $envelope = implode('', array_map(fn($address) => "RCPT TO:<$address>\r\n", $recipients));
    $input = "EHLO [127.0.0.1]\r\nMAIL FROM:<{$mail->from->address}>\r\n{$envelope}DATA\r\n$text\r\n.\r\nQUIT\r\n";
    $pipe = popen("$sendmail -bs >/dev/null", 'w');
  } else {
    $input = str_replace("\r\n", "\n", $text);
    $pipe = popen("$sendmail -f{$mail->from->address} -- " . implode(' ', array_map('escapeshellarg', $recipients)), 'w');
  }
  fwrite($pipe, $input);
  if (pclose($pipe) !== 0) exit(1);
}

$mail = json_decode(stream_get_contents(STDIN), flags: JSON_THROW_ON_ERROR);
match ($mail->library) {
  'mail()' => send_with_mail($mail),
  'PHPMailer' => send_with_phpmailer($mail),
  'Symfony -bs' => send_with_symfony($mail, true),
  'Symfony' => send_with_symfony($mail, false),
};
