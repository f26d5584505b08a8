<?php
// Sends the mail on standard input, which is JSON, with the library that it names.

declare(strict_types=1);

use PHPMailer\PHPMailer\PHPMailer;
use Symfony\Component\Mailer\Transport\SendmailTransport;
use Symfony\Component\Mime\Address;
use Symfony\Component\Mime\Email;

require '/usr/share/wordpress/wp-includes/PHPMailer/Exception.php';
require '/usr/share/wordpress/wp-includes/PHPMailer/PHPMailer.php';
require '/usr/share/php/Symfony/Component/Mailer/autoload.php';
require '/usr/share/php/Swift/swift_required.php';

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

function send_with_symfony(stdClass $mail, string $command): void {
  $convert = fn(array $people): array => array_map(fn($one) => new Address($one->address, $one->name), $people);
  $email = (new Email())->from(...$convert([$mail->from]))->to(...$convert($mail->to));
  if ($mail->cc !== []) $email->cc(...$convert($mail->cc));
  if ($mail->bcc !== []) $email->bcc(...$convert($mail->bcc));
  (new SendmailTransport($command))->send($email->subject($mail->subject)->text($mail->text));
}

function send_with_swift(stdClass $mail, string $command): void {
  $convert = fn(array $people): array => array_column($people, 'name', 'address');
  $message = new Swift_Message($mail->subject, $mail->text);
  $message->setFrom($convert([$mail->from]))->setTo($convert($mail->to));
  $message->setCc($convert($mail->cc))->setBcc($convert($mail->bcc));
  (new Swift_Mailer(new Swift_SendmailTransport($command)))->send($message);
}

$sendmail = strtok(ini_get('sendmail_path'), ' ');
$mail = json_decode(stream_get_contents(STDIN), flags: JSON_THROW_ON_ERROR);
match ($mail->library) {
  'mail()' => send_with_mail($mail),
  'PHPMailer' => send_with_phpmailer($mail),
  'Symfony Mailer -bs' => send_with_symfony($mail, "$sendmail -bs"),
  'Symfony Mailer -t' => send_with_symfony($mail, "$sendmail -t"),
  'Swift Mailer -t' => send_with_swift($mail, "$sendmail -t"),
};
