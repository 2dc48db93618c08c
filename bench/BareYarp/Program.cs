// Kestrel and YARP's forwarder with their default settings, as a baseline for the gateway.
using System.Net;
using Yarp.ReverseProxy.Forwarder;

if (args is not [string listen, string upstream])
{
    await Console.Error.WriteLineAsync("Usage: bare-yarp ADDRESS:PORT UPSTREAM-URL");
    return 2;
}

WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPEndPoint.Parse(listen)));
builder.Services.AddHttpForwarder();
await using WebApplication app = builder.Build();
IHttpForwarder forwarder = app.Services.GetRequiredService<IHttpForwarder>();
using var client = new HttpMessageInvoker(
    new SocketsHttpHandler
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
    }
);
app.Run(async context => await forwarder.SendAsync(context, upstream, client));
await app.RunAsync();
return 0;
