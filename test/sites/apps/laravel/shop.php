<?php
// A small shop on Debian's Laravel, with the framework's own sessions, login and CSRF check, for `php -S`.

use Illuminate\Auth\GenericUser;
use Illuminate\Contracts\Auth\Authenticatable;
use Illuminate\Foundation\Bootstrap;
use Illuminate\Http\Request;
use Illuminate\Support\Facades\{Auth, Route};

require 'Illuminate/autoload.php';

/** Every name is a member. */
class Members implements Illuminate\Contracts\Auth\UserProvider
{
    public function retrieveById($id) { return new GenericUser(['id' => $id, 'remember_token' => null]); }
    public function retrieveByCredentials(array $given) { return $this->retrieveById($given['name']); }
    public function validateCredentials(Authenticatable $user, array $given) { return $given['password'] === getenv('PASSWORD'); }
    public function retrieveByToken($id, $token) {}
    public function updateRememberToken(Authenticatable $user, $token) {}
}

/** The owner's changes, which the test writes to advice.json. A change applies to everybody unless the advice restricts it. */
class FollowAdvice
{
    public function handle(Request $request, Closure $next)
    {
        $hasCookie = $request->cookies->has(config('session.cookie'));
        $response = $next($request);
        foreach (json_decode(file_get_contents(base_path('advice.json'))) as $change) {
            if (!in_array($request->getPathInfo(), $change->paths)) continue;
            if (($change->visitors === 'guests' && Auth::check()) || ($change->visitors === 'new' && $hasCookie)) continue;
            foreach ($change->headers as $line) $response->headers->set(...explode(': ', $line, 2));
            if ($change->dropsCookies) $response->headers->remove('Set-Cookie');
        }
        return $response;
    }
}

class Kernel extends Illuminate\Foundation\Http\Kernel
{
    protected $bootstrappers = [
        Bootstrap\HandleExceptions::class,
        Bootstrap\RegisterFacades::class,
        Bootstrap\RegisterProviders::class,
        Bootstrap\BootProviders::class,
    ];
    protected $middleware = [FollowAdvice::class];
    protected $middlewareGroups = ['web' => [
        Illuminate\Cookie\Middleware\EncryptCookies::class,
        Illuminate\Cookie\Middleware\AddQueuedCookiesToResponse::class,
        Illuminate\Session\Middleware\StartSession::class,
        Illuminate\Foundation\Http\Middleware\VerifyCsrfToken::class,
    ]];
}

function page(string $title, string $content = ''): string
{
    return '<!doctype html><title>Shop</title>'
        . '<h1>' . e($title . ': ' . (Auth::id() ?? 'a guest')) . '</h1>'
        . '<a href="/about">About</a> <a href="/products/1">Tea</a> <a href="/contact">Contact</a> <a href="/settings">Settings</a>'
        . $content;
}

function form(string $fields): string
{
    return '<form method="post">' . csrf_field() . $fields . '<button>Send</button></form>';
}

foreach (['bootstrap/cache', 'storage/sessions'] as $folder) is_dir($folder) || mkdir($folder, recursive: true);
$app = new Illuminate\Foundation\Application(__DIR__);
$app->singleton(Illuminate\Contracts\Debug\ExceptionHandler::class, Illuminate\Foundation\Exceptions\Handler::class);
$app->instance('env', 'production');
$app->instance('config', new Illuminate\Config\Repository([
    'app' => [
        'key' => md5(getenv('PASSWORD')), 'cipher' => 'AES-256-CBC', 'locale' => 'en',
        'providers' => array_map(
            fn ($name) => "Illuminate\\$name\\{$name}ServiceProvider",
            ['Auth', 'Cookie', 'Encryption', 'Filesystem', 'Session', 'Translation', 'View'],
        ),
    ],
    'auth' => [
        'defaults' => ['guard' => 'web'],
        'guards' => ['web' => ['driver' => 'session', 'provider' => 'members']],
        'providers' => ['members' => ['driver' => 'members']],
    ],
    'logging' => ['default' => 'errors', 'channels' => ['errors' => ['driver' => 'errorlog']]],
    'session' => [
        'driver' => 'file', 'files' => __DIR__ . '/storage/sessions', 'lottery' => [0, 100], 'lifetime' => 120,
        'cookie' => 'laravel_session', 'expire_on_close' => false, 'path' => '/', 'domain' => null, 'secure' => false, 'same_site' => 'lax',
    ],
    'view' => ['paths' => [], 'compiled' => __DIR__ . '/storage'],
]));

$app->booted(function () {
    Auth::provider('members', fn () => new Members());
    Route::middleware('web')->group(function () {
        Route::get('/', fn () => page('Home'));
        Route::get('/about', fn () => page('About'));
        Route::get('/products/{id}', fn ($id) => page("Product $id"));
        Route::get('/settings', fn () => Auth::check() ? page('Settings') : redirect('/login'));
        Route::get('/contact', fn () => page('Contact', form('<input name="text">')));
        Route::post('/contact', fn () => page('Thanks'));
        Route::get('/login', fn () => page('Login', form('<input name="name"><input name="password" type="password">')));
        Route::post('/login', fn (Request $request) => redirect(Auth::attempt($request->only('name', 'password')) ? '/settings' : '/login'));
    });
});

$kernel = $app->make(Kernel::class);
$request = Request::capture();
$kernel->terminate($request, $kernel->handle($request)->send());
