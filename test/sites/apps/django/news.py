"""A Django project in one file, with the usual middleware. It creates its database and serves at the port PORT."""

import hashlib
import os
from datetime import datetime, timedelta, timezone

import django
from django.conf import settings

TEMPLATES = {
    "page.html": """<!doctype html><title>News</title><link rel="icon" href="data:,">
        <link rel="stylesheet" href="/static/site.css">
        <a href="/">Home</a> <a href="/today/">Today</a> <a href="/story/">Story</a> <a href="/account/">Account</a>
        <h1>{{ heading }}</h1>{% block form %}{% endblock %}<script src="/static/site.js"></script>""",
    "registration/login.html": """{% extends "page.html" %}{% block form %}
        <form method="post">{% csrf_token %}{{ form }}<button>Log in</button></form>{% endblock %}""",
    "language.html": """{% extends "page.html" %}{% block form %}
        <form method="post" action="/i18n/setlang/?next=/today/">{% csrf_token %}
        <input name="language"><button>Choose</button></form>{% endblock %}""",
    "edit.html": """{% extends "page.html" %}{% block form %}
        <form method="post">{% csrf_token %}<input name="text"><button>Save</button></form>{% endblock %}""",
}

settings.configure(
    SECRET_KEY="only-for-this-test",
    ALLOWED_HOSTS=["127.0.0.1"],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions"],
    MIDDLEWARE=[
        "django.middleware.security.SecurityMiddleware",
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.middleware.locale.LocaleMiddleware",
        "django.middleware.common.CommonMiddleware",
        "django.middleware.csrf.CsrfViewMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "news.sqlite3"}},
    TEMPLATES=[
        {
            "BACKEND": "django.template.backends.django.DjangoTemplates",
            "OPTIONS": {"loaders": [("django.template.loaders.locmem.Loader", TEMPLATES)]},
        }
    ],
    LANGUAGE_CODE="en",
    LANGUAGES=[("en", "English"), ("de", "German"), ("fr", "French")],
    LOGOUT_REDIRECT_URL="/",
)
django.setup()

from django.contrib.auth.decorators import login_required
from django.contrib.auth.models import User
from django.core.management import call_command
from django.shortcuts import redirect, render
from django.urls import include, path
from django.utils.translation import gettext
from django.views.decorators.cache import cache_control, cache_page
from django.views.decorators.http import condition
from django.views.decorators.vary import vary_on_cookie
from django.views.static import serve

story = {"text": "old", "at": datetime.now(timezone.utc) - timedelta(days=20)}


def page(request, heading, template="page.html"):
    return render(request, template, {"heading": heading})


@cache_page(300)
@vary_on_cookie
def home(request):
    return page(request, f"Home: {request.user.username or 'a guest'}")


@cache_page(300)
def today(request):
    return page(request, f"Today: {gettext('Monday')}")


@login_required
def account(request):
    return page(request, f"Account: {request.user.username}")


@cache_control(public=True)
@condition(lambda _: hashlib.sha256(story["text"].encode()).hexdigest(), lambda _: story["at"])
def read_story(request):
    """Has both validators and no lifetime, like a file."""
    return page(request, f"Story: {story['text']}")


def edit_story(request):
    if request.method != "POST":
        return page(request, "Edit", "edit.html")
    story.update(text=request.POST["text"], at=story["at"] + timedelta(days=1))
    return redirect("/today/")


urlpatterns = [
    path("", home),
    path("today/", today),
    path("account/", account),
    path("story/", read_story),
    path("edit/", edit_story),
    path("language/", lambda request: page(request, "Language", "language.html")),
    path("accounts/", include("django.contrib.auth.urls")),
    path("i18n/", include("django.conf.urls.i18n")),
    path("static/<path:path>", serve, {"document_root": "static"}),
]

call_command("migrate", verbosity=0)
for name in ("ada", "bob"):
    User.objects.create_user(name, password=os.environ["PASSWORD"])
call_command("runserver", f"127.0.0.1:{os.environ['PORT']}", use_reloader=False)
