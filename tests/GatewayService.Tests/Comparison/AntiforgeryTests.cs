using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;

namespace VersionManager.GatewayService.Tests.Comparison;

/// <summary>Mirrors a form that ASP.NET Core protects, between versions with their own folders and keys.</summary>
public class AntiforgeryTests
{
    [Theory]
    [InlineData("19.99", false)]
    [InlineData("19.99", true)]
    [InlineData("24.99", false)]
    public async Task Compare_PageWithATokenAndACounter_DiffersOnlyInAWrongPrice(string price, bool hasOlderCookie)
    {
        await using ServiceProvider active = Services("/shop/1.0"),
            shadow = Services("/shop/2.0");
        await using MirroredApp app = await MirroredApp.StartAsync(configure: options =>
            options with
            {
                Backlog = TimeSpan.Zero,
            }
        );
        (app.Active.Before, app.Shadow.Before) = (Shop(active, "19.99", views: 500), Shop(shadow, price, views: 0));
        if (hasOlderCookie)
        {
            await app.PublishAsync(MirrorStage.Write);
            await app.Client.GetStringAsync("cart");
            await app.PublishAsync();
        }

        string page = await app.Client.GetStringAsync("cart");
        if (hasOlderCookie)
            await app.ResultAsync(1);
        await app.Client.GetStringAsync("cart");
        await app.ResultAsync(2);
        using var form = new FormUrlEncodedContent([new("__RequestVerificationToken", page.Split('\'')[1])]);
        using HttpResponseMessage posted = await app.Client.PostAsync("cart", form);

        posted.EnsureSuccessStatusCode();
        ComparisonInfo result = await app.ResultAsync(3);
        Assert.Equal(3, result.Compared);
        Assert.Equal(
            price == "19.99" ? [] : [new DifferenceExample("GET /cart", "Total: 19.99", "Total: 24.99")],
            result.Differences.Select(found => found.Examples[0])
        );
        Assert.Equal(hasOlderCookie, result.Noise.Any(field => field.Reason == NoisyField.UnreadableCookie));
    }

    private static ServiceProvider Services(string folder) =>
        new ServiceCollection()
            .AddLogging()
            .AddAntiforgery()
            .AddDataProtection()
            .SetApplicationName(folder)
            .UseEphemeralDataProtectionProvider()
            .Services.BuildServiceProvider();

    private static Func<HttpContext, Task<bool>> Shop(ServiceProvider services, string price, int views) =>
        async context =>
        {
            IAntiforgery antiforgery = services.GetRequiredService<IAntiforgery>();
            if (context.Request.Method == "POST")
            {
                context.Response.StatusCode = await antiforgery.IsRequestValidAsync(context) ? 204 : 400;
                return true;
            }
            AntiforgeryTokenSet tokens = antiforgery.GetAndStoreTokens(context);
            await context.Response.WriteAsync(
                $"<p>{Interlocked.Increment(ref views)} views<input name={tokens.FormFieldName} value='{tokens.RequestToken}'>"
                    + $"<p>{context.TraceIdentifier}<p>Total: {price}"
            );
            return true;
        };
}
