using System.ComponentModel.DataAnnotations;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;
using StackExchange.Redis;

namespace Shop.Pages;

[Authorize]
public sealed class IndexModel(IDatabase database) : PageModel
{
    [BindProperty, Required, StringLength(100)]
    public string Item { get; set; } = "";

    private string Key => $"shop:orders:{User.Identity!.Name}";

    public async Task<string?[]> GetLatestAsync() => (await database.ListRangeAsync(Key, -10)).ToStringArray();

    public async Task<IActionResult> OnPostAsync()
    {
        if (!ModelState.IsValid)
            return Page();
        await database.ListRightPushAsync(Key, Item);
        return RedirectToPage();
    }
}
