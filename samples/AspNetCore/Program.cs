using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;
using StackExchange.Redis;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
ConnectionMultiplexer redis = await ConnectionMultiplexer.ConnectAsync(
    builder.Configuration.GetConnectionString("Redis") ?? throw new InvalidOperationException("Set ConnectionStrings__Redis.")
);

// Login cookies and antiforgery tokens are valid wherever the keys and the application name are the same.
// By default, every version on every node would create keys of its own.
builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToStackExchangeRedis(redis, "shop:keys");

builder.Services.AddSingleton(redis.GetDatabase());
builder
    .Services.AddAuthentication(CookieAuthenticationDefaults.AuthenticationScheme)
    .AddCookie(options => options.LoginPath = "/Login");
builder.Services.AddRazorPages();
builder.Services.AddHealthChecks();

WebApplication app = builder.Build();
app.MapStaticAssets();
app.MapRazorPages().WithStaticAssets();
app.MapHealthChecks("/healthz");
await app.RunAsync();
