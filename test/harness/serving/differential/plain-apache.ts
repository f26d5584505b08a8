import { domain } from "./server.ts";

/** Those that Debian enables, and those that applications and PHP-FPM need. */
const modules =
  `mpm_event access_compat alias auth_basic authn_core authn_file authz_core authz_host authz_user autoindex deflate
  dir env filter mime negotiation setenvif expires headers proxy proxy_fcgi rewrite ssl`.split(/\s+/);

/** Apache as a usual host has it, with the choices that Nonet has made where hosts differ. */
export const renderPlainApache = (folder: string, http: number, https: number): string => String.raw`${modules
  .map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`)
  .join("\n")}
User www-data
Group www-data
PidFile ${folder}/pid
DefaultRuntimeDir ${folder}
ErrorLog ${folder}/error.log
ServerName ${domain}:80
TypesConfig /etc/mime.types
# Enough for a rush from the start.
ServerLimit 1
ThreadLimit 256
ThreadsPerChild 256
MaxRequestWorkers 256
Listen 127.0.0.1:${http}
Listen 127.0.0.1:${https}
<VirtualHost 127.0.0.1:${https}>
  AllowEncodedSlashes NoDecode
  ServerName ${domain}:443
  SSLEngine on
  SSLCertificateFile ${folder}/site.pem
</VirtualHost>
DocumentRoot ${folder}/site
DirectoryIndex index.php index.html index.htm
AllowEncodedSlashes NoDecode
SetEnv ap_trust_cgilike_cl
SetEnv proxy-sendcl
<Directory ${folder}/site>
  AllowOverride All
  Options FollowSymLinks
  CGIPassAuth On
</Directory>
<FilesMatch "\.php$">
  <If "-f %{REQUEST_FILENAME}">
    SetHandler "proxy:unix:${folder}/php.sock|fcgi://php"
  </If>
</FilesMatch>
<Proxy "unix:${folder}/php.sock|fcgi://php">
  ProxySet flushpackets=on
</Proxy>
`;
