using System.ComponentModel.DataAnnotations;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace Shop.Pages;

// All users share one password. A real application would use ASP.NET Core Identity.
public sealed class LoginModel(IConfiguration configuration) : PageModel
{
    [BindProperty, Required, StringLength(50)]
    public string Name { get; set; } = "";

    [BindProperty, Required, DataType(DataType.Password)]
    public string Password { get; set; } = "";

    public async Task<IActionResult> OnPostAsync()
    {
        byte[] expected = Encoding.UTF8.GetBytes(configuration["ShopPassword"] ?? "");
        if (ModelState.IsValid && !CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(Password), expected))
            ModelState.AddModelError(nameof(Password), "The password is wrong.");
        if (!ModelState.IsValid)
            return Page();
        var identity = new ClaimsIdentity([new Claim(ClaimTypes.Name, Name)], CookieAuthenticationDefaults.AuthenticationScheme);
        await HttpContext.SignInAsync(new ClaimsPrincipal(identity));
        return RedirectToPage("Index");
    }
}
