// What real software sends. Model-labelled, from the manual alone and without a look at the rules.

/** What it is, the header, and whether the page may be personal. */
export const cookies: [string, string, boolean][] = [
  [
    "Google Analytics 4",
    "_ga=GA1.1.1483920571.1718000000; _ga_8XK2P4LM9Q=GS2.1.s1747323152$o28$g0$t1747323152$j60$l0$h0",
    false,
  ],
  [
    "older Google Analytics",
    "_ga=GA1.2.1483920571.1718000000; _gid=GA1.2.77120394.1718000000; _gat=1; _gat_gtag_UA_1234567_1=1; _gat_UA-1234567-1=1",
    false,
  ],
  [
    "Google Ads and the Facebook pixel",
    "_gcl_au=1.1.902817364.1718000000; _fbp=fb.1.1718000000123.481920374; _fbc=fb.1.1718000000123.IwAR2x-Q_k",
    false,
  ],
  [
    "AdSense, with equals signs inside the values",
    "__gads=ID=3f1c9a:T=1718000000:RT=1718000000:S=ALNI_MZ; __gpi=UID=00000e3a:T=1718000000:S=ALNI_Mb",
    false,
  ],
  ["Matomo, with dots in the names", "_pk_id.1.1fff=9a3c1e7b2d4f6a80.1718000000.; _pk_ses.1.1fff=1", false],
  ["Hotjar", "_hjSessionUser_3182736=eyJpZCI6IjEifQ==; _hjSession_3182736=eyJpZCI6IjIifQ==", false],
  [
    "Microsoft Clarity and Bing Ads",
    "_clck=1x9k2ab%7C2%7Cfmk%7C0%7C1622; _clsk=8hq2z%7C1718000000123%7C1; _uetsid=4b1e2c30; _uetvid=4b1e5a70",
    false,
  ],
  ["statistics without a space after the semicolon", "_ga=GA1.1.1.2;_gid=GA1.2.3.4", false],
  ["statistics with two spaces and a closing semicolon", "_ga=GA1.1.1.2;  _fbp=fb.1.3.4;", false],
  ["a statistics cookie with an empty value", "_ga=; _gid=GA1.2.3.4", false],
  [
    "a WordPress login between statistics cookies",
    "_ga=GA1.1.1.2; wordpress_logged_in_5c016e8f0f95f039102cbe8366c5c7f3=anna%7C1718172800%7CkP3x%7C9f2a; _gid=GA1.2.3.4",
    true,
  ],
  [
    "a WooCommerce cart",
    "woocommerce_items_in_cart=1; woocommerce_cart_hash=7d1a54127b222502; wp_woocommerce_session_5c016e8f=t_91ab%7C%7C1718172800%7C%7C1718169200%7C%7C3e1f",
    true,
  ],
  ["the password of a protected WordPress post", "wp-postpass_5c016e8f0f95f039102cbe8366c5c7f3=%24P%24B7kq2Zx", true],
  [
    "somebody who left a comment",
    "comment_author_5c016e8f=Anna; comment_author_email_5c016e8f=anna%40example.com",
    true,
  ],
  ["a language chosen in Polylang", "_ga=GA1.1.1.2; pll_language=de", true],
  ["a Laravel session", "XSRF-TOKEN=eyJpdiI6IkEifQ%3D%3D; laravel_session=eyJpdiI6IkIifQ%3D%3D", true],
  ["a Drupal session", "SSESS4f1c2a9be07d3356a1b8c0d9e2f47a61=Qx7-kLm2%2CpR9", true],
  ["a Joomla session, whose name is only a hash", "8c1f0b7a3d92e4561fa0c3b7d8e91246=q3v8n1k5t7r2m9c4", true],
  ["a MediaWiki login", "my_wiki_session=h2k9s7d1; my_wikiUserID=12; my_wikiUserName=Anna", true],
  ["a Nextcloud session", "__Host-nc_sameSiteCookielax=true; oc_sessionPassphrase=Zk3%2Fq; ocx7k2m9q1ab=5d1e8f", true],
  ["a consent choice that the server reads", "_ga=GA1.1.1.2; cmplz_marketing=allow", true],
  ["a session right after statistics, without a space", "_ga=GA1.1.1.2;PHPSESSID=k3j2h1g4f5", true],
  ["a session after statistics, joined with a comma by an old client", "_ga=GA1.1.1.2, PHPSESSID=k3j2h1g4f5", true],
  ["a session after an empty statistics cookie and a doubled semicolon", "_ga=;; PHPSESSID=k3j2h1g4f5", true],
  ["a gallery's session, whose name begins like Google's", "_gallery_session=b81f0c2e", true],
  ["a password gate, whose name begins like Google's _gat", "_gate_passed=1", true],
  ["a name that only ends like Google's", "member_ga=4711", true],
  ["a name in capitals, which is not Google's", "_GID=42", true],
  ["a value that contains a statistics name", "return_to=/account?_ga=2.1.2", true],
  ["an age check with an empty value", "age_verified=", true],
  ["a cookie without an equals sign, after statistics", "_ga=GA1.1.1.2; preview", true],
];

/** Headers by which programs name their user. */
export const tokens: [string, Record<string, string>][] = [
  ["a WordPress application password", { Authorization: "Basic YW5uYTpleGFtcGxl" }],
  ["a Laravel Sanctum token", { Authorization: "Bearer 12|exampletoken", Accept: "application/json" }],
  [
    "a headless WooCommerce shop asks for its cart",
    { "Cart-Token": "eyJhbGciOiJIUzI1NiJ9.eyJ1c2VyX2lkIjoidF8xIn0.c2ln" },
  ],
  ["a WooCommerce Store API nonce", { Nonce: "3f9a1c7e2b" }],
  ["a WordPress REST nonce", { "X-WP-Nonce": "8b2d4e6f1a" }],
  ["a WooGraphQL session", { "woocommerce-session": "Session eyJhbGciOiJIUzI1NiJ9.eyJkYXRhIjoxfQ.c2ln" }],
  ["a Joomla API token", { "X-Joomla-Token": "c2hhMjU2OjQyOmV4YW1wbGU=", Accept: "application/vnd.api+json" }],
  ["a common API key", { "X-API-Key": "example-key-1234" }],
  ["Drupal's key authentication", { "api-key": "0f3a9c1e7b2d4f6a" }],
  ["a Shopware customer in the Store API", { "sw-access-key": "SWSCEXAMPLE", "sw-context-token": "Jq8x2LmN4pR7" }],
  ["a token for a Symfony app or Kimai", { "X-AUTH-USER": "anna", "X-AUTH-TOKEN": "example-token" }],
  [
    "a Nextcloud external app acts for a user",
    {
      "EX-APP-ID": "assistant",
      "EX-APP-VERSION": "1.0.0",
      "AUTHORIZATION-APP-API": "YW5uYTpleGFtcGxl",
      "OCS-APIRequest": "true",
    },
  ],
  [
    "a signed request from Mastodon to the ActivityPub plugin",
    {
      Signature:
        'keyId="https://social.example/users/anna#main-key",algorithm="rsa-sha256",headers="(request-target) host date",signature="c2ln"',
      Accept: "application/activity+json",
    },
  ],
];

/** What it is, status, headers, and whether it may be kept. */
export const pageHeaders: [string, number, Record<string, string | string[]>, boolean][] = [
  [
    "an ordinary WordPress page",
    200,
    {
      "Content-Type": "text/html; charset=UTF-8",
      Link: ['<https://example.com/wp-json/>; rel="https://api.w.org/"', "<https://example.com/?p=2>; rel=shortlink"],
    },
    true,
  ],
  [
    "a page not found, from an older WordPress",
    404,
    { Expires: "Wed, 11 Jan 1984 05:00:00 GMT", "Cache-Control": "no-cache, must-revalidate, max-age=0" },
    false,
  ],
  ["a plain page not found", 404, { "Content-Type": "text/html; charset=iso-8859-1" }, true],
  [
    "WordPress adds a closing slash",
    301,
    { "X-Redirect-By": "WordPress", Location: "https://example.com/about/" },
    false,
  ],
  ["WordPress in maintenance", 503, { "Retry-After": "600" }, false],
  [
    "a WooCommerce page that sets cart cookies",
    200,
    { "Set-Cookie": ["woocommerce_items_in_cart=1; path=/", "woocommerce_cart_hash=7d1a54127b222502; path=/"] },
    false,
  ],
  [
    "a page from WP Super Cache",
    200,
    { Vary: "Accept-Encoding, Cookie", "Cache-Control": "max-age=3, must-revalidate" },
    false,
  ],
  ["the default of Laravel and Symfony", 200, { "Cache-Control": "no-cache, private" }, false],
  ["a Symfony page that used the session", 200, { "Cache-Control": "max-age=0, must-revalidate, private" }, false],
  [
    "a public Drupal page, with its expiry date in the past",
    200,
    {
      "Cache-Control": "max-age=900, public",
      Expires: "Sun, 19 Nov 1978 05:00:00 GMT",
      Vary: "Cookie",
      "X-Drupal-Cache": "HIT",
    },
    true,
  ],
  [
    "a Joomla page",
    200,
    {
      Expires: "Wed, 17 Aug 2005 00:00:00 GMT",
      "Cache-Control": "no-store, no-cache, must-revalidate, post-check=0, pre-check=0",
      Pragma: "no-cache",
    },
    false,
  ],
  [
    "a MediaWiki article meant for a shared cache",
    200,
    { Vary: "Accept-Encoding, Cookie", "Cache-Control": "s-maxage=18000, must-revalidate, max-age=0" },
    true,
  ],
  ["a PHP session in private mode, with a long lifetime", 200, { "Cache-Control": "private, max-age=10800" }, false],
  [
    "the app forbids keeping, and a rule in .htaccess adds a second line",
    200,
    { "Cache-Control": ["no-store, no-cache, must-revalidate", "max-age=3600"] },
    false,
  ],
  [
    "a public line first and a private line second",
    200,
    { "Cache-Control": ["public, max-age=600", "private"] },
    false,
  ],
  [
    "a private page to which a plugin adds a lifetime for nginx",
    200,
    { "X-Accel-Expires": "600", "Cache-Control": "no-cache, must-revalidate, max-age=0, no-store, private" },
    false,
  ],
  [
    "a public page on which Polylang sets the language",
    200,
    {
      "Cache-Control": "public, max-age=600",
      "Set-Cookie": "pll_language=en; Max-Age=31536000; path=/; secure; SameSite=Lax",
    },
    false,
  ],
];
